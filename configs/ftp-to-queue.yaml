# yaml-language-server: $schema=schema/deployment.json
#
# Moves files from an FTP server into a JetStream queue, exactly once. This sample shows every
# deployment key; docs/reference/configuration.md describes them in full.
#
#   fairlead validate configs/ftp-to-queue.yaml
#   FTP_PASSWORD=... fairlead run -c configs/node-a.yaml --deploy configs/ftp-to-queue.yaml

# Deploying replaces only the application with this name. Default: default
# application: orders

# Values to use as ${var:NAME}. A values file can override them for each environment.
# variables: {server: ftp.test.example}

# Rows for which an entry with "for_each: suppliers" is repeated: see docs/how-to/tables.md.
# tables: {suppliers: {defaults: {user: orders}, rows: {acme: {server: ftp.acme.example}}}}

# Relative local paths in endpoints start here. Default: such paths must be absolute.
# base_directory: /srv/orders

# Control numbers and file sequence numbers for send ports: see docs/how-to/counters.md.
# counters:
#   interchange: {per: "{{custom.partner}}", start: 1, digits: 9, max: 999999999, wrap: false}

# A host is a set of adapter processes that run, move and restart together.
hosts:
  intake:
    # One node at a time runs the host, and another takes over if it fails.
    # Receive locations require this. Default: false, every node runs the host.
    clustered: true

    # Hosts in the same group always move together. Default: the host's name.
    group: edi

    # Nodes that may own the host. Default: every member.
    possible_owners: []

    # Nodes that should own it, in order of preference. Default: groups are spread evenly.
    preferred_owners: [node-a, node-b]

    # Whether the host moves automatically to a preferred owner that has returned, or to a less
    # busy node: never (default), immediate, or during a daily window:
    #   failback: {window: "22:00-04:00", timezone: Europe/Paris}
    failback: never

    # How often a failing host is restarted on the same node before its group fails over.
    # Default: once in 15 minutes.
    restart: {max: 1, within: 15m}

    # How often a failing group moves to another node. After that, it stays where it is for
    # retry_after, or until `fairlead host reset intake`. max defaults to the number of members
    # minus one; the other values are the defaults.
    failover: {max: 2, within: 6h, retry_after: 1h}

    # Groups that should run on a different node, if one is available.
    # {group: NAME, hard: true} forbids sharing a node. Default: none.
    anti_affinity: []

    # Floating IP addresses that move with the group, for partners that connect to a listener:
    # 192.0.2.50, or [{ip: 192.0.2.50, interface: eth1}]. Linux only. Default: none.
    address: []

    # warm keeps the adapter processes started on the next owner. Use it for adapters that are
    # slow to start. Default: cold.
    standby: cold

    # How long items in flight may take to finish when the host moves or stops. Default: 30s.
    drain_timeout: 30s
    # How long each adapter process may take to start. Exceeding it counts as a restart.
    start_timeout: 30s
    # The host runs only on a node where these checks pass. Default: none.
    # depends_on:
    #   - mount: /mnt/edi
    #   - port: 127.0.0.1:4222
    #   - command: [check-vpn, tun0]
    #     every: 5s
    #     timeout: 5s
    #     threshold: 3

    # An adapter process that exceeds this is terminated, which counts as a restart.
    # Linux only. Default: no limit.
    limits: {memory: 512MiB}

    # Runs `fairlead host drill` on a schedule: every node that could take over connects
    # to the host's endpoints. With move: true, the group also moves to its successor and
    # back. A failed drill raises an alert. Default: no schedule.
    drill: {cron: "0 3 * * 0", timezone: Europe/Paris, move: false}

  # A host with only send ports can run on every node.
  outbound:
    clustered: false

receive_locations:
  supplier-orders:
    # A note for operators. Changing it restarts nothing.
    description: Purchase orders from the supplier
    host: intake
    adapter: ftp

    # The adapter's properties: see `fairlead adapter describe ftp`.
    endpoint:
      address: 127.0.0.1:2121
      user: orders
      # Resolved on the owner each time the adapter starts. ${secret:NAME} and ${file:/path} also work.
      password: ${env:FTP_PASSWORD}
      directory: /out
      pattern: "*.edi"
      max_write_pause: 30s       # a file must be unchanged for this long
      after_delivery: delete     # delete, move (to move_to) or keep

    # Poll interval, at least 100ms. Default: 30s. You can also poll at fixed times, restrict
    # polling to a window, or limit how much one poll picks up:
    #   schedule: {cron: "30 6 * * 1-5", timezone: Europe/Paris}
    #   schedule: {every: 30s, window: "Mon-Fri 06:00-22:00", timezone: Europe/Paris}
    #   schedule: {every: 30s, holidays: ["12-25", "2027-03-29"], timezone: Europe/Paris}
    #   schedule: {every: 30s, max_items: 100, max_bytes: 52428800}
    schedule: {every: 30s}

    # Every item goes to each of these ports, and is settled at the source once all have it.
    # Without `to`, the top-level routes apply (see routes.yaml):
    #   routes:
    #     - {when: 'context["ftp.name"].endsWith(".edi")', to: [erp]}
    to: [erp]

    # Maximum number of items in flight. Default: 16.
    max_in_flight: 16

    # false deploys the location without receiving anything. Default: true.
    enabled: true

    # true delivers items one at a time in the source's order. Default: false.
    # To keep the order only among items with the same key:
    #   order_by: 'context["ftp.directory"]'
    # To make later items wait while an earlier one is suspended:
    #   on_failure: hold
    ordered: false

    # Versions of one file arrive in order. With ignore, they may overtake each other.
    #   record_order: ignore

    # at-least-once is faster, but items in flight during a crash may be delivered twice.
    # Default: exactly-once.
    delivery: exactly-once

    # For a queue that carries claims (see claim_check below): the location that reads their
    # content files. Default: claims are delivered unchanged.
    #   claims: contents

    # Raise an alert when an item has waited this long. 0s disables it. Default: 1h.
    attention_after: 1h

    # Raise an alert when expected items are overdue, by a daily deadline as below, or per
    # period: {at_least: 10, every: 1h, between: "08:00-18:00"}. Default: no expectations.
    expect:
      - name: "ORDERS*.edi"      # default: every item
        at_least: 1
        by: "06:30"              # counted from midnight, or from since: "20:00"
        days: Mon-Fri
        holidays: ["12-25", "2027-03-29"]
        timezone: Europe/Paris

    # Items are recorded under the source's server and account. If the source moves to a new
    # address, keep its old identity, which `fairlead location show` prints:
    #   source: ftp://orders@ftp.supplier.example:21
    # If one deployment renames several locations of the same source, give each its old name:
    #   was: old-name

    # What the message history stores: none, headers or content. Default: headers.
    track: headers

    # Keep a copy of suspended messages, so that they can be read and replaced. Default: suspended.
    #   keep: suspended

    # Process every item before routing (see steps.yaml and `fairlead step list`). Default: none.
    #   steps:
    #     - step: split
    #       with: {format: edifact}
    # If one part fails a step, deliver the other parts anyway. Default: fail_item.
    #   on_bad_part: fail_part
    # Send a message that fails a step or routing to a port, instead of suspending it:
    #   failed_to: errors
    # With an adapter that listens, such as http, answer each request with a port's response:
    #   reply_from: pricing
    # Let go of an item once its port's response is stored, instead of at the end of its chain:
    #   settle_after: call

send_ports:
  erp:
    description: Order intake of the ERP system
    host: outbound
    adapter: queue

    # The adapter's properties: see `fairlead adapter describe queue`.
    endpoint:
      broker: nats://127.0.0.1:4222
      stream: ORDERS
      subject: orders.in
      create: true               # create the stream if it is missing

    # Retries of a failed send, shown with their defaults. A destination outage uses no
    # attempts: messages wait until it ends.
    retry:
      attempts: 3                # then the message is suspended
      interval: 5m               # delay before the first retry
      backoff: 1                 # multiplier for each later delay
      jitter: 0.1                # random variation of each delay

    # Send undeliverable messages to another port instead of suspending them:
    #   backup: archive
    # Also use the backup once an outage has lasted this long:
    #   backup_after: 10m
    # Store messages larger than `above` bytes (default: the broker's limit) through a file
    # port, and send the broker a small claim that points to the file:
    #   claim_check: {port: contents, above: 1000000}
    # Process every message before it is sent:
    #   steps: [{step: compress, with: {format: gzip}}]
    # Send failed messages to another port, with the error as properties:
    #   failed_to: errors
    # With an adapter that returns responses, such as http, route each one as a new message:
    #   response_to: [confirmations]
    # Combine each response with its message first, and route the results by condition:
    #   response_steps: [{step: transform, with: {program: '$request + {customer: .}'}}]
    #   response_routes: [{when: 'context["http.status"] == "202"', to: [pending]}]
    # With ordered, hold makes later items wait for one that is suspended on its way to this port.
    #   on_failure: suspend
    # Give each message a number, as the property counter.interchange:
    #   counters: [interchange]
    # Limit the send rate and the time of day:
    #   rate: 50/s
    #   window: "06:00-22:00"
    #   timezone: Europe/Paris

    # Gather messages and send them as one file: see docs/how-to/batches.md.
    #   batch:
    #     format: csv                # or json, xml, lines, zip
    #     group_by: custom.customer  # one batch per value of this property
    #     max_messages: 500          # the first of these four conditions closes a batch
    #     max_bytes: 10MiB
    #     max_age: 15m
    #     cron: "0 18 * * *"
    #     store: erp                 # after renaming the port, set this to its old name
    #     steps: [{step: compress, with: {format: gzip}}]
    #     # For csv:
    #     columns: [id, qty]
    #     header: true               # each message starts with its column names
    #     delimiter: ";"
    #     line_endings: crlf
    #     # For xml, the envelope's element:
    #     # root: orders
    #     # namespace: urn:example:orders

    # If a message may have arrived before a failover and the adapter cannot check: resend it
    # with fairlead.redelivered set (default), or suspend it for an operator to decide.
    in_doubt: resend

    # Maximum number of concurrent sends. Default: 16.
    max_in_flight: 16

    # true sends one message at a time, and requires ordered locations. Default: false.
    ordered: false

# Recipients of this application's alerts; see docs/how-to/notifications.md. Default: only the
# cluster's recipients.
notify: {}
#   to: [orders-oncall@example.com]   # through the cluster's mail server
#   url: https://chat.example/hooks/${secret:orders-hook}
#   authorization: Bearer ${secret:orders-token}
#   tls: auto   # none allows credentials with an http:// url
#   template: '{"content": {{json .Text}}}'

# Chooses adapter binaries by their SHA-256; see docs/how-to/adapters.md. A node that has none of
# the listed binaries cannot own the hosts that use the adapter. Default: no pins.
adapters: {}
#   ftp: {sha256: [6b86b273ff34fce19d6b804eff5a3f5747ada4eaa22f1d49c01e52ddb7875b4b]}
