about: A spreadsheet export has rows with only one value.
since: 0.3.0
location:
  steps:
    - {step: convert, with: {from: csv, to: json}}
files:
  in/orders.csv: "id;qty;note\n17;2;\n;;later\n18;1;rush\n"
