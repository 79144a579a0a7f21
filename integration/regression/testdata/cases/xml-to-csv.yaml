about: XML records with attributes become CSV.
location:
  steps:
    - {step: convert, with: {from: xml, to: csv}}
files:
  in/orders.xml: <Orders><Order id="1"><sum currency="EUR">5</sum></Order><Order id="2"><sum currency="USD">7.10</sum></Order></Orders>
