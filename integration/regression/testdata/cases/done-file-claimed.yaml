about: A location with claims waits for done files.
location:
  endpoint: {done_file: "{{name}}.done", claim: true}
files: {in/a.csv: a, in/a.csv.done: ""}
