about: By default, a file replaces one of the same name.
files: {in/a.txt: new, out/a.txt: old}
