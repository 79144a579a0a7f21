about: One done file releases the whole folder.
location:
  endpoint: {done_file: READY}
files: {in/a.csv: a, in/b.csv: b, in/READY: ""}
stays: [in/READY]
