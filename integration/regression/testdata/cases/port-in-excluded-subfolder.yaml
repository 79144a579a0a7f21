about: A location reads subfolders, except the one that its port writes to.
location:
  endpoint: {max_depth: 1, exclude_directories: [archive]}
port:
  endpoint: {directory: /in/archive}
files: {in/acme/order.csv: a}
