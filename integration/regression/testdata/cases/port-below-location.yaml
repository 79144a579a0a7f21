about: A port writes to a subfolder that the location does not read.
port:
  endpoint: {directory: /in/archive}
files: {in/order.csv: a}
