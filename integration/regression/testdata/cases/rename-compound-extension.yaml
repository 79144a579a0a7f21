about: A name that is taken has a compound extension.
port:
  endpoint: {if_exists: rename}
files:
  in/orders.json.gz: new
  in/backup.tar.gz: new
  out/orders.json.gz: old
  out/backup.tar.gz: old
