about: Files are claimed, and arrive with a checksum file.
location:
  endpoint: {claim: true}
port:
  endpoint: {checksum: sha256}
files: {in/a.txt: a}
