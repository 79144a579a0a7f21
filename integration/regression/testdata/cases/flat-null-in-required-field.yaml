about: JSON becomes a flat file. A null is in a field with a default, in a required amount, and in a required account.
location:
  steps:
    - {step: convert, files: [layout.yaml], with: {from: json, to: flat, layout: layout.yaml}}
config_files:
  layout.yaml: |
    records:
      - name: payments
        tag: P
        occurs: 1..*
        fields:
          - {name: account, width: 5}
          - {name: amount, type: number, width: 6, pad: "0", decimals: 2}
          - {name: note, width: 4, default: ""}
files:
  in/no-note.json: '{"payments": [{"account": "42", "amount": 12.5, "note": null}]}'
  in/no-amount.json: '{"payments": [{"account": "42", "amount": null, "note": "rent"}]}'
  in/no-account.json: '{"payments": [{"account": null, "amount": 12.5, "note": "rent"}]}'
