# A single-node cluster on Windows.
# Its data and socket are in C:\ProgramData\fairlead, and its adapters next to the program.
listen:
  # The web console, the API and /metrics need a token: `fairlead token create NAME`.
  http_access: token
cluster:
  name: fairlead
  # No other node can connect. To build a cluster, use `fairlead cluster init`.
  standalone: true
secrets:
  # Endpoints run only the programs in secrets.command_dir.
  confine_commands: true
