about: Fixed-width records become JSON.
location:
  steps:
    - {step: convert, with: {from: fixed, to: json, fields: [{name: account, width: 5}, {name: amount, type: number, width: 6, pad: "0", decimals: 2}]}}
files:
  in/pay.txt: "00042001250\n43   000007\n"
