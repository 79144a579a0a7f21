about: CSV with commas, semicolons, quotes and a byte order mark becomes JSON.
location:
  steps:
    - {step: convert, with: {from: csv, to: json, fields: [{name: amount, type: number}]}}
files:
  in/commas.csv: "account,amount\n00042,12.50\n00043,\n"
  in/semicolons.csv: "\uFEFFaccount;amount\r\n00042;7\r\n"
  in/quoted.csv: "account,amount\n\"Smith, \"\"J\"\"\nLtd\",1\n"
