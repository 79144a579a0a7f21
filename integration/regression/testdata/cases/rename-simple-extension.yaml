about: A name that is taken gets a suffix before its extension, even if it has other dots.
port:
  endpoint: {if_exists: rename}
files:
  in/orders.csv: new
  in/report.2026.01.csv: new
  in/README: new
  in/free.json.gz: new
  out/orders.csv: old
  out/report.2026.01.csv: old
  out/README: old
