# A single-node cluster. /usr/share/doc/fairlead/examples/node-a.yaml explains
# every key; `fairlead validate /etc/fairlead/node.yaml` checks this file.
node:
  data_dir: /var/lib/fairlead
listen:
  # The web console, the API and /metrics need a token: `sudo fairlead token create NAME`.
  http_access: token
cluster:
  name: fairlead
  # No other node can connect. To build a cluster, use `fairlead cluster init`.
  standalone: true
secrets:
  # Endpoints run only the programs in secrets.command_dir.
  confine_commands: true
