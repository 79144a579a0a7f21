about: JSON becomes fixed-width records. In one file, a required amount is null.
location:
  steps:
    - {step: convert, with: {from: json, to: fixed, fields: [{name: account, width: 5}, {name: amount, type: number, width: 6, pad: "0", decimals: 2}, {name: note, width: 4, optional: true}]}}
files:
  in/good.json: '{"account": "42", "amount": 12.5, "note": null}'
  in/null.json: '{"account": "43", "amount": null, "note": "rent"}'
