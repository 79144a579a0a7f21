# The node of the container image: a cluster of its own. Environment variables override these keys,
# for example FAIRLEAD_LISTEN__HTTP_ACCESS=token. See "Containers" in docs/running.md.
node:
  data_dir: /var/lib/fairlead
cluster:
  name: fairlead
