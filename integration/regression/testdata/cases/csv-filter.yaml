about: Records are split, filtered by a column, and named after another.
location:
  steps:
    - {step: split, with: {format: csv}}
    - {step: extract, with: {format: csv, properties: {id: id, status: status}}}
    - {step: filter, with: {keep: 'context["custom.status"] != "canceled"'}}
    - {step: set, with: {filename: '"order-" + context["custom.id"] + ".csv"'}}
files:
  in/orders.csv: "id,status\n1,new\n2,canceled\n3,new\n"
