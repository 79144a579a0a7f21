about: An address without a second street line or a discount becomes a fixed-width record.
location:
  steps:
    - {step: convert, with: {from: json, to: fixed, fields: [{name: street2, width: 6}, {name: discount, type: number, width: 3}, {name: city, width: 5}]}}
files:
  in/full.json: '{"street2": "Rear", "discount": 5, "city": "Oslo"}'
  in/short.json: '{"street2": null, "discount": null, "city": "Oslo"}'
