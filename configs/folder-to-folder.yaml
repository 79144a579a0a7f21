# yaml-language-server: $schema=schema/deployment.json
#
# The smallest deployment: it moves files from one folder to another. Use it with the three
# nodes in configs/cluster, which run on one machine and can all reach both folders.
hosts:
  mover:
    clustered: true                # one node at a time runs it; another takes over if that node fails
    preferred_owners: [node-a]

receive_locations:
  inbox:
    host: mover
    adapter: file
    endpoint: {directory: /tmp/fairlead/in}
    schedule: {every: 1s}
    to: [outbox]

send_ports:
  outbox:
    host: mover
    adapter: file
    endpoint: {directory: /tmp/fairlead/out, name: "{{file.name}}", if_exists: rename}
