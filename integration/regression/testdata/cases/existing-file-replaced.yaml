about: A file replaces one of the same name.
port:
  endpoint: {if_exists: replace}
files: {in/a.txt: new, out/a.txt: old}
