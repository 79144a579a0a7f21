about: XML with a namespace and a header element is split into its records.
location:
  steps:
    - {step: split, with: {format: xml, path: /Orders/Order}}
files:
  in/orders.xml: <Orders xmlns="urn:acme"><Header>7</Header><Order id="1"/><Order id="2">a &amp; b</Order></Orders>
