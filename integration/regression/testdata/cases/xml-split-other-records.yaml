about: XML has other repeated elements beside the records.
location:
  steps:
    - {step: split, with: {format: xml, path: /Orders/Order}}
files:
  in/orders.xml: <Orders><Order id="1"/><Return id="2"/><Return id="3"/></Orders>
  in/plain.xml: <Orders><Order id="4"/></Orders>
