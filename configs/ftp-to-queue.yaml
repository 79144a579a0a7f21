# yaml-language-server: $schema=schema/deployment.json
#
# Files from an FTP server go into a JetStream queue: each once, whichever node
# owns the host at the time. With every key, its default and when to change it.
#
#   fairlead validate configs/ftp-to-queue.yaml
#   FTP_PASSWORD=... fairlead run -c configs/node-a.yaml --deploy configs/ftp-to-queue.yaml
#
# A deployment is accepted whole or not at all; what is wrong with it is said all
# at once, with its place.

# Containers of handlers: what is owned, moved and isolated together.
hosts:
  intake:
    # true: exactly one node at a time runs the host; another takes over when that
    # one dies. Receive locations need it. Default: false, every node runs it.
    clustered: true

    # Hosts of the same group always move together. Default: the host's own name.
    group: edi

    # Nodes that may own it. Default: empty, every member.
    possible_owners: []

    # Nodes that should own it, the best first; asked when an owner is chosen.
    # Default: empty, the groups are spread evenly.
    preferred_owners: [node-a, node-b]

    # Whether it moves by itself to a preferred owner that is back, or to a node
    # with less to do. Default: never; by hand: fairlead host move intake node-a
    # immediate: as soon as that node is stable. In a window of the day, by the
    # clock of the time zone (default UTC):
    #   failback: {window: "22:00-04:00", timezone: Europe/Paris}
    failback: never

    # How often the host, when it fails, is started again on the same node before
    # its group goes to another one. Default: once in 15 minutes
    restart: {max: 1, within: 15m}

    # How often the group, when it fails, goes to another node before it is failed:
    # then nobody owns it for retry_after, or until fairlead host reset intake.
    # Default of max: one less than the cluster has members. Others as here.
    failover: {max: 2, within: 6h, retry_after: 1h}

    # Groups that should not share a node with this one's, if there is another.
    # {group: x, hard: true}: must not, even if one of the two cannot run then. It
    # is enough to name it on one side. Default: empty
    anti_affinity: []

    # warm: the next owner keeps the handlers' processes started and configured,
    # which saves the time of their start and takes their memory there as well.
    # Default: cold
    standby: cold

    # How long items under way may take to end when the host is moved or stopped.
    # Then the handlers are ended, and the next owner carries on. Default: 30s
    drain_timeout: 30s

    # Most memory of each of the host's adapter processes; one that takes more is ended,
    # which counts for restart. Needs nodes with Linux. Default: no limit
    limits: {memory: 512MiB}

    # Runs `fairlead host drill` on a schedule: every node that could take over connects
    # to the host's endpoints. With move: true, the group also moves to its successor and
    # back. A failed drill is an alert. Default: no schedule
    drill: {cron: "0 3 * * 0", timezone: Europe/Paris, move: false}

  # A host without locations need not be clustered: sending is safe on every node.
  outbound:
    clustered: false

# Where items come from.
receive_locations:
  supplier-orders:
    host: intake
    adapter: ftp

    # The adapter's own properties: fairlead adapter describe ftp
    endpoint:
      address: 127.0.0.1:2121
      user: orders
      # Read on the node that runs the location, each time the handler starts.
      # ${file:/path} takes the content of a file instead.
      password: ${env:FTP_PASSWORD}
      directory: /out
      pattern: "*.edi"
      stable_for: 2s             # a file that still grows is left alone
      after_delivery: delete     # delete, move (to move_to) or keep

    # Time between two looks at the source, 100ms or more. Default: 30s. Or at certain
    # times, and only in a part of the week, by the clock of the time zone:
    #   schedule: {cron: "30 6 * * 1-5", timezone: Europe/Paris}
    #   schedule: {every: 30s, window: "Mon-Fri 06:00-22:00", timezone: Europe/Paris}
    # and how much one poll takes up at most; the rest is for the next:
    #   schedule: {every: 30s, max_items: 100, max_bytes: 52428800}
    schedule: {every: 30s}

    # Send ports; every item goes to each of them, and is settled at the source
    # when all of them have it. Without it the routes decide: see routes.yaml
    #   routes:
    #     - {when: 'context["ftp.name"].endsWith(".edi")', to: [erp]}
    to: [erp]

    # Most items under way at once. Default: 16
    max_in_flight: 16

    # false: the location is there and takes nothing. Default: true
    enabled: true

    # true: items strictly one after the other, in the order of the source. With
    #   order_by: 'context["ftp.directory"]'
    # only those for which it gives the same text, and with
    #   on_failure: hold
    # a suspended item holds those behind it until somebody has decided. Default: false
    ordered: false

    # at-least-once: nothing is recorded of what arrives, which is quicker; after a
    # crash items that were under way may arrive twice. Default: exactly-once
    delivery: exactly-once

    # Of a queue: the location that reads the files which a port with claim_check has
    # written, so that large messages come whole. Default: claims are delivered as they are.
    #   claims: contents

    # How long an item may be there without being delivered before fairlead status
    # says so; 0s: for ever. Default: 1h
    attention_after: 1h

    # What has to come; fairlead status says what has not. Once by a time of day, or so many
    # in each such time: {at_least: 10, every: 1h, between: "08:00-18:00"}. Default: nothing
    expect:
      - name: "ORDERS*.edi"      # default: every item
        at_least: 1
        by: "06:30"              # counted from midnight, or from since: "20:00"
        days: Mon-Fri
        holidays: ["12-25", "2027-03-29"]
        timezone: Europe/Paris

    # Items are known by their source: its server and account. When the same source gets
    # another address, write the identity that `fairlead location show` told before, and
    # where several locations of one source get other names at once, each one's earlier name:
    #   source: ftp://orders@ftp.supplier.example:21
    #   was: old-name

    # What the nodes keep of each message for people to look at: none, headers or
    # content. Default: headers
    track: headers

    # suspended: also a copy of what suspended messages held, in case their source loses
    # it. Default: none
    #   keep: suspended

# Where messages go to.
send_ports:
  erp:
    host: outbound
    adapter: queue

    # The adapter's own properties: fairlead adapter describe queue
    endpoint:
      broker: nats://127.0.0.1:4222
      stream: ORDERS
      subject: orders.in
      create: true               # make the stream if it is missing

    # After a send that failed and may be tried again. Outages of the destination
    # do not count: sends wait until they are over.
    retry:
      attempts: 3                # then the item is suspended. Default: 3
      interval: 5m               # before the first new attempt. Default: 5m
      backoff: 1                 # factor for each further one. Default: 1
      jitter: 0.1                # share by which it varies. Default: 0.1

    # The port that gets what this one gives up, instead of its being suspended:
    #   backup: archive
    # Use the backup during an outage, too, once it has lasted this long:
    #   backup_after: 10m
    # What is too large for the broker: the content goes through a port that writes
    # files first, and a small message that names the file goes to the broker. above
    # is in bytes; default: the broker's own limit.
    #   claim_check: {port: contents, above: 1000000}
    # Most messages in a time, and the part of the week in which they may go:
    #   rate: 50/s
    #   window: "06:00-22:00"
    #   timezone: Europe/Paris

    # A message that may have arrived before a change of owner, when the adapter
    # cannot tell. resend (default): again, marked fairlead.redelivered.
    # suspend: somebody decides.
    in_doubt: resend

    # Most sends under way at once. Default: 16
    max_in_flight: 16

    # Strictly one message after the other. Default and only value of this
    # version: false
    ordered: false

# Which binaries of adapters may be used, by their SHA-256 (sha256sum says it). A
# node with another one cannot own the hosts that need it; more than one is for the
# time in which nodes are updated. Default: any that is installed.
adapters: {}
#   ftp: {sha256: [6b86b273ff34fce19d6b804eff5a3f5747ada4eaa22f1d49c01e52ddb7875b4b]}
