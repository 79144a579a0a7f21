about: With other_fields set to drop, one record has none of the listed fields.
location:
  steps:
    - {step: convert, with: {from: json, to: csv, other_fields: drop, fields: [{name: id, optional: true}, {name: qty, optional: true}]}}
files:
  in/good.json: '[{"id": 1, "qty": 2, "note": "x"}]'
  in/other.json: '[{"ID": 1, "QTY": 2}]'
