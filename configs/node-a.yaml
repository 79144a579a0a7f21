# yaml-language-server: $schema=schema/node.json
#
# A node file with every key, its default and when to change it. It describes one
# node that is a cluster of its own. The files in cluster/ describe three nodes.
#
# Every key can be overridden by an environment variable (node.data_dir by
# FAIRLEAD_NODE__DATA_DIR) and by a flag of `fairlead run` (--node.data-dir).
# A relative path is relative to this file's directory.

node:
  # Unique in the cluster and kept for life: small letters, digits and dashes.
  # Default: the host name up to its first dot.
  name: node-a

  # member (default): may own hosts.
  # witness: only votes. Give two members a witness, so that one of the three may
  # be lost.
  role: member

  # Ledger, spool and lock of this node alone. On a local disk that answers
  # quickly, not on a network share. Default: /var/lib/fairlead
  data_dir: /var/lib/fairlead

  # Where the fairlead-adapter-NAME binaries are; the first match wins.
  # Default: [/usr/lib/fairlead/adapters]
  adapter_dirs: [/usr/lib/fairlead/adapters]

  # Take binaries in adapter_dirs that change while the node runs: their hosts finish
  # what is under way and start anew. For machines where adapters are written; elsewhere
  # a binary is trusted as it was at the node's start. Default: false
  take_rebuilt: false

  # Free labels, shown by `fairlead node list`. Default: none.
  labels: {site: paris}

listen:
  # Membership, tcp and udp. Peers are told this address, so with several machines
  # it is one that they reach, not 0.0.0.0. Default: 127.0.0.1:7946
  gossip: 127.0.0.1:7946

  # Ledger, leases and delivery between the nodes. As above.
  # Default: 127.0.0.1:7947
  cluster: 127.0.0.1:7947

  # API, dashboard and metrics. Default: 127.0.0.1:7948
  http: 127.0.0.1:7948

  # token: requests need a token (`fairlead token make`); sign_in implies this. open (default):
  # anyone who reaches the port may read, and users of this machine may do everything.
  http_access: token

  # Serve it as https, with the certificate of the tls section below. Needed for
  # tokens from other machines. Default: false
  http_tls: false

  # Where the commands (`fairlead status`, ...) find this node. At most 107 bytes.
  # Default: /run/fairlead/fairlead.sock
  socket: /run/fairlead/fairlead.sock

cluster:
  # Nodes of another cluster are refused. Default: fairlead
  name: edi

  # How many nodes found the cluster; the same number on each, odd, best 3.
  # Default: 1, this node alone. 0: it is added to a cluster, and never makes one.
  bootstrap_expect: 1

  # Gossip addresses of the nodes to look for; this node's own may stand among
  # them, so that the list can be the same everywhere. Default: none.
  join: []

  # Times of gossip, ledger and leases of a new cluster. Later they are a setting of the cluster as a
  # whole, `fairlead cluster set profile=wan` changes them, and this has no effect.
  # local: all nodes on one machine. lan (default): one site. wan: several sites;
  # slower to take over, and patient with the network.
  profile: lan

  # Closes the gossip and cluster ports of a single node, also to users of this
  # machine. Has no effect with a tls section. Default: false
  standalone: false

  # Encrypts gossip: 16, 24 or 32 bytes, raw or in base64, the same on every node.
  # Make one with: head -c 32 /dev/urandom | base64 > /etc/fairlead/gossip.key
  # Default: none; needed as soon as gossip leaves this machine.
  # gossip_key: ${file:/etc/fairlead/gossip.key}

# Mutual TLS between the nodes: all three files, or none. Without it
# listen.gossip and listen.cluster must be loopback addresses.
# tls:
#   ca: ca.pem
#   cert: node-a.pem
#   key: node-a.key
#   # Instead of the files, on closed test networks only: everybody who reaches
#   # listen.cluster can then command the cluster. Default: false
#   insecure: false

# How this node keeps the cluster's secrets (`fairlead secret`) and finds others.
secrets:
  # Encrypts the node's identity in data_dir, without which the cluster's secrets
  # cannot be opened. Default: none, only the service's user can read the file.
  # passphrase: ${command:unseal identity}

  # Programs that ${command:NAME} may run, here and in deployments: they ask a
  # vault, a TPM or a key service. Also the place for token_command. Default: none
  command_dir: /etc/fairlead/commands

  # Refuse endpoints that run a program outside command_dir, such as by token_command.
  # Default: false, such programs run with a warning.
  confine_commands: true

# People who sign in at your organisation, by OpenID Connect, and what they may do
# here. Better set once for all nodes: see docs/settings.md. Default: nobody; `fairlead token` makes tokens and certificates.
# sign_in:
#   # As the issuer calls itself. It has to know Fairlead as client_id, and let it send
#   # browsers back to https://ADDRESS/sign-in/done.
#   issuer: https://login.example/realms/staff
#   client_id: fairlead
#   client_secret: ${secret:login}
#   # How browsers reach this node, if that is not what they ask for. Default: as they ask.
#   address: https://fairlead.example
#   # Asked for besides openid. Default: profile and email.
#   scopes: [profile, email, groups]
#   # The claim that says what somebody may do. Default: groups
#   claim: groups
#   # viewer, operator or admin for each value; the highest counts, and without one nobody gets in.
#   roles: {edi-admins: admin, edi-night: operator, staff: viewer}
#   # Which groups of hosts operators answer for. Default: all.
#   groups: {edi-night: intake mail}

# Who is told what needs attention, and when that is over: by mail, by an HTTP request,
# or both. Better set once for all nodes: see docs/settings.md. Default: nobody.
# notify:
#   # Mail server; encrypted with STARTTLS, or from the beginning on port 465.
#   # smtp_tls: implicit, or none for a server on this machine.
#   smtp: smtp.example:587
#   smtp_tls: starttls
#   from: edi@example.com
#   to: [oncall@example.com]
#   user: edi
#   # password: ${file:/etc/fairlead/smtp-password}
#
#   # A chat's webhook, or any address that takes a POST.
#   # url: ${file:/etc/fairlead/webhook}
#   # authorization: Bearer ${file:/etc/fairlead/webhook-token}
#   # The body, as a Go template. Default: a JSON object with all of it.
#   template: '{"text": {{json .Text}}}'

# Queues on the disks of the nodes themselves, for endpoints with broker: "embedded:".
# Default: none.
# queue_server:
#   enabled: true
#   # For the queue servers of other nodes. Default: port 7949 beside listen.cluster.
#   listen: 10.0.0.11:7949
#   # How many nodes have one: 1, or 3 and more. Default: bootstrap_expect, or as many as join if that is 0.
#   servers: 3
#   # Most bytes on this disk; send ports wait when they are used up. Default: 10 GiB.
#   max_bytes: 10737418240
#   # For applications with a NATS client; open only while a token with queues exists.
#   # Default: the port after listen.
#   client_listen: 10.0.0.11:7950

# Deploy this file at start and whenever it changes: for one node and for
# development. A cluster is given its deployment by `fairlead deploy`.
# Default: none.
# deploy: ftp-to-queue.yaml

log:
  # debug, info (default), warn or error.
  level: info
  # text (default) for people, json for machines.
  format: text
