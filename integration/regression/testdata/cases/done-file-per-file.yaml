about: A file waits for its done file, which is deleted with it.
location:
  endpoint: {done_file: "{{name}}.done"}
files: {in/a.csv: a, in/a.csv.done: "", in/b.csv: b}
stays: [in/b.csv]
