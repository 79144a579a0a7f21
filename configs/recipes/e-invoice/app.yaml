# Receive European e-invoices. README.md explains how to get the schemas, the rules and Saxon.
hosts:
  invoices: {clustered: true}
receive_locations:
  inbox:
    host: invoices
    adapter: file
    endpoint: {directory: /srv/edi/in, after_delivery: move, move_to: originals}
    schedule: {every: 5s}
    steps:
      - step: xsd
        files: &ubl
          - ubl/maindoc/UBL-Invoice-2.1.xsd
          - ubl/maindoc/UBL-CreditNote-2.1.xsd
          - ubl/common/CCTS_CCT_SchemaModule-2.1.xsd
          - ubl/common/UBL-CommonAggregateComponents-2.1.xsd
          - ubl/common/UBL-CommonBasicComponents-2.1.xsd
          - ubl/common/UBL-CommonExtensionComponents-2.1.xsd
          - ubl/common/UBL-CommonSignatureComponents-2.1.xsd
          - ubl/common/UBL-ExtensionContentDataType-2.1.xsd
          - ubl/common/UBL-QualifiedDataTypes-2.1.xsd
          - ubl/common/UBL-SignatureAggregateComponents-2.1.xsd
          - ubl/common/UBL-SignatureBasicComponents-2.1.xsd
          - ubl/common/UBL-UnqualifiedDataTypes-2.1.xsd
          - ubl/common/UBL-XAdESv132-2.1.xsd
          - ubl/common/UBL-XAdESv141-2.1.xsd
          - ubl/common/UBL-xmldsig-core-schema-2.1.xsd
        with:
          schemas: &documents [ubl/maindoc/UBL-Invoice-2.1.xsd, ubl/maindoc/UBL-CreditNote-2.1.xsd]
      - step: command
        files: [rules/check.xsl, rules/EN16931-UBL-validation.xslt]
        with: {run: [saxon, rules/check.xsl], output: none, max_processes: 1}
      - step: convert
        files: *ubl
        with: {from: xml, to: json, schemas: *documents, other_repeats: array}
      - step: transform
        files: [maps/invoice.jq]
        with: {program_file: maps/invoice.jq}
      - step: split
        with: {format: json}
      - step: extract
        with: {format: json, properties: {kind: kind, file: name}, required: [kind, file]}
send_ports:
  erp:
    host: invoices
    adapter: file
    endpoint: {directory: /srv/edi/invoices, name: "{{custom.file}}", if_exists: rename}
    steps:
      - step: transform
        with: {program: .content}
  attachments:
    host: invoices
    adapter: file
    endpoint: {directory: /srv/edi/attachments, name: "{{custom.file}}", if_exists: rename}
    steps:
      - step: transform
        with: {program: .content, output: base64}
routes:
  - when: 'context["custom.kind"] == "invoice"'
    to: [erp]
  - when: 'context["custom.kind"] == "attachment"'
    to: [attachments]
