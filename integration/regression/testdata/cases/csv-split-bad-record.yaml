about: One CSV record has too few fields, and the others are delivered.
location:
  steps:
    - {step: split, with: {format: csv}}
  on_bad_part: fail_part
files:
  in/orders.csv: "id,qty\n1,2\n2\n3,4\n"
