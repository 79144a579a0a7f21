about: A port that must not overwrite suspends the message.
port:
  endpoint: {if_exists: fail}
  retry: {attempts: 0}
files: {in/a.txt: new, in/b.txt: free, out/a.txt: old}
