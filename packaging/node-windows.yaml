# A single-node cluster on Windows.
node:
  data_dir: C:\ProgramData\fairlead
  adapter_dirs: ['C:\Program Files\fairlead\adapters']
listen:
  # The web console, the API and /metrics need a token: `fairlead token create NAME`.
  http_access: token
  socket: C:\ProgramData\fairlead\fairlead.sock
cluster:
  name: fairlead
  # No other node can connect. To build a cluster, use `fairlead cluster init`.
  standalone: true
secrets:
  # Endpoints run only the programs in secrets.command_dir.
  confine_commands: true
