# yaml-language-server: $schema=../schema/node.json
#
# One of three nodes on this machine, to try things out:
#
#   for n in a b c; do fairlead run -c configs/cluster/node-$n.yaml & done
#
# ../node-a.yaml explains the keys.
node:
  name: node-c
  data_dir: run/node-c                  # each node has its own
  adapter_dirs: [../../bin/adapters]     # built by make
listen:
  gossip: 127.0.0.1:7966
  cluster: 127.0.0.1:7967
  http: 127.0.0.1:7968
  socket: run/node-c.sock
cluster:
  name: try
  bootstrap_expect: 3                    # the three nodes bootstrap the cluster together
  join: [127.0.0.1:7946, 127.0.0.1:7956, 127.0.0.1:7966]
  profile: local                         # all nodes on one machine
