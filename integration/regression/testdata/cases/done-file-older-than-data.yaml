about: At startup, a file is newer than its done file.
location:
  endpoint: {done_file: "{{name}}.done"}
files: {in/a.csv.done: "", in/a.csv: being overwritten, in/b.csv: b, in/b.csv.done: ""}
stays: [in/a.csv, in/a.csv.done]
