# The container image's single-node cluster. See docs/how-to/container.md.
node:
  # The default is the host name, which is random in a container.
  name: fairlead
  data_dir: /var/lib/fairlead
listen:
  # Browsers do not connect from the container's loopback address, so their tokens need TLS.
  http_tls: true
cluster:
  name: fairlead
  # No other node can connect. To build a cluster, use compose.yaml.
  standalone: true
secrets:
  # Endpoints run only the programs in secrets.command_dir.
  confine_commands: true
