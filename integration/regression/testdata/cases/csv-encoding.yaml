about: The step expects Windows-1252, and one file is UTF-8.
location:
  steps:
    - {step: convert, with: {from: csv, to: json, encoding: windows-1252}}
files:
  in/windows.csv: !!binary aWQsbmFtZQoxLE38bGxlcgo= # the same text in Windows-1252
  in/utf8.csv: "id,name\n1,Müller\n"
