about: A CSV file has only a header, or an error text in place of its content.
location:
  steps:
    - {step: convert, with: {from: csv, to: json}}
files:
  in/orders.csv: "id,qty\n17,2\n"
  in/header.csv: "id,qty\n"
  in/error.csv: "Error 500: export failed\n"
