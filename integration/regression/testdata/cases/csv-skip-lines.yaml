about: skip_lines removes a title, but one file has none.
location:
  steps:
    - {step: convert, with: {from: csv, to: json, skip_lines: 1}}
files:
  in/title.csv: "Orders of March\nid,qty\n17,2\n18,1\n"
  in/no-title.csv: "id,qty\n17,2\n18,1\n"
