about: With loose_quotes, one file has a stray quotation mark, and one a field that is never closed.
location:
  steps:
    - {step: convert, with: {from: csv, to: json, loose_quotes: true}}
files:
  in/stray.csv: "id,size\n17,3\" nail\n"
  in/unclosed.csv: "id,size\n17,\"large\n18,small\n"
