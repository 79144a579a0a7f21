about: XPath results name the file.
location:
  steps:
    - {step: extract, with: {format: xml, properties: {id: /Order/@id, lines: count(/Order/Line), empty: not(count(/Order/Note))}}}
port:
  endpoint: {name: "{{custom.id}}-{{custom.lines}}-{{custom.empty}}.xml", if_exists: rename}
files:
  in/order.xml: <Order id="17"><Line/><Line/></Order>
