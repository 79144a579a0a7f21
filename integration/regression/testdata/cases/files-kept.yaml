about: Delivered files stay at the source, and are not delivered again.
location:
  endpoint: {after_delivery: keep}
port:
  endpoint: {name: "{{fairlead.id}}-{{file.name}}"}
files: {in/a.txt: a, in/b.txt: b}
stays: [in/a.txt, in/b.txt]
