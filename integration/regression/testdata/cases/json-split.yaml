about: JSON is split at a path. One document has another array beside it.
location:
  steps:
    - {step: split, with: {format: json, path: orders}}
files:
  in/plain.json: '{"count": 2, "orders": [{"id": 1}, {"id": 2.50}]}'
  in/returns.json: '{"orders": [{"id": 3}], "returns": [{"id": 4}]}'
