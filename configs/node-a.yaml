# yaml-language-server: $schema=schema/node.json
#
# A single-node cluster. This sample shows every node file key; docs/reference/configuration.md
# describes them in full. The files in cluster/ configure three nodes.
#
# Any key can be overridden by an environment variable or a flag of `fairlead run`: for
# node.data_dir, these are FAIRLEAD_NODE__DATA_DIR and --node.data-dir.
# Relative paths are relative to this file's directory.

node:
  # Permanent, and unique in the cluster: lowercase letters, digits and dashes.
  # Default: the name in the data directory, or at the first start the host name up to its first dot.
  name: node-a

  # A member (default) can own hosts. A witness only votes: add one to two members, so that the
  # cluster survives the loss of any one node.
  role: member

  # This node's ledger, spool and lock. Use a fast local disk, not a network share.
  # Default: /var/lib/fairlead
  data_dir: /var/lib/fairlead

  # Directories with the fairlead-adapter-NAME binaries; the first match is used.
  # Default: /usr/lib/fairlead/adapters, and the adapters directory next to the fairlead binary.
  adapter_dirs: [/usr/lib/fairlead/adapters]

  # Let admins install adapters on this node with `fairlead adapter push`. Default: false
  adapter_push: false

  # Restart hosts when their adapter binaries change. For adapter development only. Default: false
  take_rebuilt: false

  # Arbitrary labels, shown by `fairlead node list`. Default: none.
  labels: {site: paris}

listen:
  # Membership gossip, TCP and UDP. This address is advertised to the other nodes, so it
  # can be 0.0.0.0 only with advertise or cluster.founders. Default: 127.0.0.1:7946
  gossip: 127.0.0.1:7946

  # Ledger, leases and delivery between nodes. Also advertised. Default: 127.0.0.1:7947
  cluster: 127.0.0.1:7947

  # The host at which other nodes reach both ports, for example behind NAT. Default: as above.
  # advertise: edi1.example

  # API, web console and metrics. Default: 127.0.0.1:7948
  http: 127.0.0.1:7948

  # token (default): requests need a token (`fairlead token create`); sign_in implies this.
  # open: any client can read, and local users have full access.
  http_access: token

  # Serve HTTPS with the certificate in the tls section. Required to use tokens from other
  # machines. Default: false
  http_tls: false

  # A certificate for listen.http alone, reloaded when the files change. Requires http_tls.
  # Default: the certificate in the tls section
  # http_cert: /etc/fairlead/console.pem
  # http_key: /etc/fairlead/console.key

  # Socket for local commands such as `fairlead status`. At most 107 bytes.
  # Default: /run/fairlead/fairlead.sock
  socket: /run/fairlead/fairlead.sock

cluster:
  # Nodes with a different cluster name are rejected. Default: fairlead
  name: edi

  # Number of nodes that bootstrap the cluster: the same odd number on each, usually 3.
  # With 0, the node only joins an existing cluster. Default: 1
  bootstrap_expect: 1

  # Gossip addresses of nodes to contact. The list may include this node, so it can be the same
  # everywhere. Default: none.
  join: []

  # Instead of bootstrap_expect, join and tls: nodes with the same secret and founders (their cluster
  # addresses) form one cluster by themselves. See docs/how-to/cluster.md. Default: off.
  # secret: ${file:/etc/fairlead/cluster.secret}
  # founders: ["edi1.example:7947", "edi2.example:7947", "edi3.example:7947"]

  # Timeouts of a new cluster: local for one machine, lan (default) for one site, wan for several
  # sites. wan tolerates a slower network and fails over more slowly; fast does the opposite.
  # To change them later, run `fairlead cluster set profile=wan`.
  profile: lan

  # Lets no other node connect, not even one that the same user runs on this
  # machine. Has no effect with a tls section. Default: false
  standalone: false

  # Gossip encryption key, the same on every node. Required if gossip leaves this machine.
  # Generate one with: head -c 32 /dev/urandom | base64 > /etc/fairlead/gossip.key
  # gossip_key: ${file:/etc/fairlead/gossip.key}

# Mutual TLS between nodes. Set all three files or none. Without it, listen.gossip and
# listen.cluster must be loopback addresses.
# tls:
#   ca: ca.pem
#   cert: node-a.pem
#   key: node-a.key
#   # Run without TLS instead, on isolated test networks only: any client that can reach
#   # listen.cluster can then control the cluster. Default: false
#   insecure: false

secrets:
  # Encrypts the node's identity file, which is needed to decrypt the cluster's secrets.
  # Default: only file permissions protect it.
  # passphrase: ${command:unseal identity}

  # Programs that ${command:NAME} and token_command may run, for example to query a vault.
  # Default: none.
  command_dir: /etc/fairlead/commands

  # Reject endpoints that run a program outside command_dir. Default: true
  confine_commands: true

# Single sign-on with OpenID Connect. Default: off.
# Prefer to set this once for all nodes: see docs/how-to/settings.md.
# sign_in:
#   # Register https://ADDRESS/sign-in/done as a redirect URI at the issuer.
#   issuer: https://login.example/realms/staff
#   client_id: fairlead
#   client_secret: ${secret:login}
#   # For an issuer with a private CA, or behind a proxy:
#   # ca_file: /etc/fairlead/company-ca.pem
#   # proxy: http://proxy.example:3128
#   # proxy_user: fairlead
#   # proxy_password: ${secret:proxy}
#   # External URL of this node. Default: the URL that the browser requested.
#   address: https://fairlead.example
#   # Requested in addition to openid. Default: profile and email.
#   scopes: [profile, email, groups]
#   # The claim that determines a user's role. Default: groups
#   claim: groups
#   # A user gets the highest matching role, and is rejected if none matches.
#   roles: {edi-admins: admin, edi-night: operator, staff: viewer}
#   # The host groups that operators may manage. Default: all.
#   groups: {edi-night: intake mail}
#   # Rights in applications (view, operate or deploy), with or without a role. Default: none.
#   applications: {billing-team: "billing:deploy hr:view"}

# Prefer to set this once for all nodes: see docs/how-to/settings.md.
# console:
#   # Prevent editing, deploying and rolling back in the web console. Default: false
#   read_only: true

# Prefer to set this once for all nodes: see docs/how-to/settings.md.
# masking:
#   # More headers, query parameters and properties to hide in the message history. Default: none
#   names: [X-Partner-Pin, custom.iban]

# Notifications when an alert starts or ends, by email, webhook or both. Default: none.
# Prefer to set this once for all nodes: see docs/how-to/settings.md.
# notify:
#   smtp: smtp.example:587
#   # starttls, implicit (the default on port 465), or none for a server on this machine.
#   smtp_tls: starttls
#   from: edi@example.com
#   to: [oncall@example.com]
#   user: edi
#   # password: ${file:/etc/fairlead/smtp-password}
#
#   # A webhook that accepts a POST.
#   # url: ${file:/etc/fairlead/webhook}
#   # authorization: Bearer ${file:/etc/fairlead/webhook-token}
#   # tls: auto   # none allows credentials with an http:// url
#   # Go template for the body. Default: a JSON object with all fields.
#   template: '{"text": {{json .Text}}}'
#
#   # TLS, proxy and OAuth: see docs/reference/connections.md.
#   # ca_file: /etc/fairlead/corp-ca.pem
#   # server_name: smtp.example
#   # insecure_skip_verify: false
#   # tls_pins: []
#   # client_certificate: ${file:/etc/fairlead/notify.crt}
#   # client_key: ${file:/etc/fairlead/notify.key}
#   # proxy: http://proxy.example:3128
#   # proxy_user: edi
#   # proxy_password: ${file:/etc/fairlead/proxy-password}
#   # token_url: https://login.example/token
#   # client_id: fairlead
#   # client_secret: ${file:/etc/fairlead/notify-secret}
#   # client_auth: body
#   # scope: alerts
#   # token_parameters: {audience: alerts}

# Retention of the message history. Usually set for all nodes with `fairlead cluster set`.
# history:
#   # How long a message can be found. Default: 90d, or 7d in a cluster created before 0.7.0.
#   max_age: 720h
#   # How long its stored content can be read and resent. Default: max_age.
#   content_max_age: 72h
#   # Disk space for this node's history, and for each of its replicas of other nodes'. Default: 256 MiB.
#   max_bytes: 1073741824

# Retention of receipts and events. Usually set for all nodes with `fairlead cluster set`.
# journal:
#   # Default: 400d.
#   max_age: 9600h
#   # Disk space on each node. Default: 2 GiB.
#   max_bytes: 2147483648

# Export OpenTelemetry spans over OTLP/HTTP. Default: off.
# tracing:
#   url: https://collector.example:4318
#   headers:
#     Authorization: Bearer ${file:/etc/fairlead/collector-token}
#   # With none, credentials may be sent to an http:// url on another machine. Default: auto.
#   tls: auto
#   # CA certificates for the collector. Default: the system's.
#   ca_file: /etc/fairlead/collector-ca.pem
#   # Fraction of messages to trace, the same on every node. Default: 1.
#   sample_ratio: 0.1

# Replicated queues on the nodes' own disks, for endpoints with broker: "embedded:". Default: off.
# queue_server:
#   enabled: true
#   # For other nodes' queue servers. Default: port 7949 on the host of listen.cluster.
#   listen: 10.0.0.11:7949
#   # Number of queue servers: 1, or at least 3. Default: bootstrap_expect, or as many as join if that is 0.
#   servers: 3
#   # Disk space limit. Send ports wait when it is reached. Default: 10 GiB.
#   max_bytes: 10737418240
#   # For applications with a NATS client; open only while a token with queues exists.
#   # Default: the port after listen.
#   client_listen: 10.0.0.11:7950

# Deploy this file at startup and whenever it changes. For single nodes and development; on a
# cluster, use `fairlead deploy`. Default: none.
# deploy: ftp-to-queue.yaml

log:
  # debug, info (default), warn or error.
  level: info
  # text (default) or json.
  format: text
