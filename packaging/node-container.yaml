# The container image's single-node cluster. Environment variables override these keys,
# for example FAIRLEAD_LISTEN__HTTP_ACCESS=token. See "Container" in docs/install.md.
node:
  data_dir: /var/lib/fairlead
cluster:
  name: fairlead
