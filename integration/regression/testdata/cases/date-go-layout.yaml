about: Go time layouts date the directory and the name.
port:
  endpoint: {directory: "/out/{{now:2006/01/02}}", create_directories: true, name: "{{now:20060102}}-{{now:day_2006-01-02}}-{{file.name}}"}
files: {in/order.csv: a}
