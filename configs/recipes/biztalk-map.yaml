# Run a BizTalk map with C# functoids. README.md explains how to install Mono and allow scripts.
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
        files: [maps/OrderToInvoice.xsl]
        with:
          stylesheet: maps/OrderToInvoice.xsl
          culture: en-US # the regional format of the BizTalk host's account
send_ports:
  outbox:
    host: orders
    adapter: file
    endpoint: {directory: /srv/edi/out, name: "{{filename}}", if_exists: rename}
routes:
  - to: [outbox]
