# Transform XML with XSLT 1.0. README.md explains how to install xsltproc.
hosts:
  orders: {clustered: true}
receive_locations:
  inbox:
    host: orders
    adapter: file
    endpoint: {directory: /srv/edi/in}
    schedule: {every: 5s}
    steps:
      - step: xslt
        files: [maps/order.xsl, maps/lines.xsl]
        with: {stylesheet: maps/order.xsl}
send_ports:
  outbox:
    host: orders
    adapter: file
    endpoint: {directory: /srv/edi/out, name: "{{filename}}", if_exists: rename}
routes:
  - to: [outbox]
