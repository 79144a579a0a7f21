about: CSV is split into parts of two records, each with the header.
location:
  steps:
    - {step: split, with: {format: csv, size: 2}}
files:
  in/orders.csv: "id,note\r\n1,a\r\n2,\"b\nc\"\r\n3,d\r\n"
