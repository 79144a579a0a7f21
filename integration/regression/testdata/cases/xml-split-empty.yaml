about: With on_empty set to drop, one document is empty, and one has misnamed records.
location:
  steps:
    - {step: split, with: {format: xml, path: /Orders/Order, on_empty: drop}}
files:
  in/orders.xml: <Orders><Order id="1"/></Orders>
  in/empty.xml: <Orders/>
  in/misnamed.xml: <Orders><order id="2"/></Orders>
