about: Well-formed XML passes and truncated XML fails. One document has an internal DOCTYPE subset.
location:
  steps:
    - {step: validate, with: {format: xml}}
files:
  in/good.xml: <a>1</a>
  in/truncated.xml: <a>1
  in/doctype.xml: <!DOCTYPE a [<!ELEMENT a (#PCDATA)>]><a>1</a>
