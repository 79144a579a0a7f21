# A node that is a cluster of its own, on Windows. Its adapters are beside the program.
node:
  data_dir: C:\ProgramData\fairlead
  adapter_dirs: ['C:\Program Files\fairlead\adapters']
listen:
  # The web console, the API and /metrics need a token: `fairlead token make NAME`.
  http_access: token
  socket: C:\ProgramData\fairlead\fairlead.sock
cluster:
  name: fairlead
  # No other node can connect. To build a cluster, use `fairlead cluster init`.
  standalone: true
secrets:
  # Endpoints run only the programs in secrets.command_dir.
  confine_commands: true
