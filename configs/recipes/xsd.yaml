# Check XML against an XML Schema. README.md explains how to install xmllint.
hosts:
  orders: {clustered: true}
receive_locations:
  inbox:
    host: orders
    adapter: file
    endpoint: {directory: /srv/edi/in}
    schedule: {every: 5s}
    steps:
      - step: xsd
        files: [schemas/order.xsd, schemas/line.xsd]
        with: {schemas: [schemas/order.xsd]}
send_ports:
  outbox:
    host: orders
    adapter: file
    endpoint: {directory: /srv/edi/out, name: "{{filename}}", if_exists: rename}
routes:
  - to: [outbox]
