# yaml-language-server: $schema=schema/deployment.json
#
# The smallest deployment: files go from one folder to another. It is for the three nodes of
# configs/cluster, which run on one machine, so that each of them reaches both folders.
hosts:
  mover:
    clustered: true                # one node at a time runs it; if that node dies, another does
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
