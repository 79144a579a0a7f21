about: Text changes its character set and line endings, and is compressed.
location:
  steps:
    - {step: charset, with: {to: windows-1252, line_endings: crlf}}
    - {step: compress, with: {format: gzip}}
files:
  in/names.txt: "Müller\n"
  in/greek.txt: "Ω\n"
