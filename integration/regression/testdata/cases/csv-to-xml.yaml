about: CSV becomes XML with a namespace, and column names become valid element names.
location:
  steps:
    - {step: convert, with: {from: csv, to: xml, root: Orders, record: Order, namespace: "urn:acme"}}
files:
  in/orders.csv: "id,unit price\n17,<3\n"
