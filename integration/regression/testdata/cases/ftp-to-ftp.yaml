about: Files move from one FTP server to another, and to a folder of delivered files.
location:
  adapter: ftp
  endpoint: {after_delivery: move, move_to: /done, stable_for: 0s}
port:
  adapter: ftp
  endpoint: {name: "{{ftp.name}}", if_exists: rename}
files: {in/a.edi: "a\r\nb\n", in/b.edi: new, out/b.edi: old}
