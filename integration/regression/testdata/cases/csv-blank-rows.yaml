about: A spreadsheet export has rows of only delimiters.
location:
  steps:
    - {step: convert, with: {from: csv, to: json}}
files:
  in/orders.csv: "id;qty;note\n17;2;\n;;\n18;1;rush\n"
