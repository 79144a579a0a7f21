about: A port writes to the location's folder, under names that the location does not select.
location:
  endpoint: {pattern: "*.csv"}
port:
  endpoint: {directory: /in, name: "{{file.name}}.bak"}
files: {in/order.csv: a}
