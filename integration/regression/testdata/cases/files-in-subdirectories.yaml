about: A location reads one level of subdirectories, and moves delivered files to a dated folder.
location:
  endpoint: {max_depth: 1, after_delivery: move, move_to: "/done/{{now:2006/01/02}}"}
files:
  in/a.txt: a
  in/acme/b.txt: b
  in/acme/old/c.txt: c
stays: [in/acme/old/c.txt]
