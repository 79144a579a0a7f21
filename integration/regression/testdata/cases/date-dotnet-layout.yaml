about: A name has a date in the notation of .NET and Java.
port:
  endpoint: {name: "{{now:yyyyMMdd}}-{{file.name}}"}
files: {in/order.csv: a}
