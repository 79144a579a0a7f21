about: A spreadsheet export has rows with only one value.
location:
  steps:
    - {step: convert, with: {from: csv, to: json}}
files:
  in/orders.csv: "id;qty;note\n17;2;\n;;later\n18;1;rush\n"
