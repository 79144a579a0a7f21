about: An ordered location appends its files to one file, by name.
location:
  ordered: true
  endpoint: {sort: name}
port:
  endpoint: {name: journal.txt, if_exists: append}
files: {in/3.txt: "c\n", in/1.txt: "a\n", in/2.txt: "b\n", out/journal.txt: "earlier\n"}
