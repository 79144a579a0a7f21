# Turn a CSV file into a SEPA credit transfer. Enter your account in maps/transfer.jq.
hosts:
  payments: {clustered: true}
receive_locations:
  inbox:
    host: payments
    adapter: file
    endpoint: {directory: /srv/edi/in}
    schedule: {every: 5s}
    to: [bank]
    steps:
      - step: convert
        with:
          from: csv
          to: json
          on_empty: fail
          other_fields: fail # a column such as currency must not be ignored
          fields:
            - {name: reference}
            - {name: name}
            - {name: iban}
            - {name: amount, type: number}
            - {name: date}
            - {name: text}
      - step: transform
        files: [maps/transfer.jq]
        with: {program_file: maps/transfer.jq}
      - step: convert
        with: {from: json, to: xml, root: Document, namespace: "urn:iso:std:iso:20022:tech:xsd:pain.001.001.09", nulls: omit}
send_ports:
  bank:
    host: payments
    adapter: file
    endpoint: {directory: /srv/edi/bank, name: "{{filename}}", if_exists: rename}
