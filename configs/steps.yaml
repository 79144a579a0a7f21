# Processing steps: decrypt a partner's file, split it, route the parts by their content, and
# keep whatever fails. To try the steps on a local file without deploying:
#
#   fairlead validate configs/steps.yaml
#   fairlead test step -f configs/steps.yaml --location partner --secret pgp-key=key.asc batch.xml
#
hosts:
  intake: {clustered: true}

receive_locations:
  partner:
    host: intake
    adapter: file
    endpoint: {directory: /srv/partner}
    # The steps run in this order. Nothing is sent until all of them have finished.
    steps:
      - step: pgp
        when: 'context["file.name"].endsWith(".pgp")'     # other files skip this step
        with: {action: decrypt, private_keys: ["${secret:pgp-key}"]}
      - step: split
        with: {format: xml, path: /Batch/*}
        timeout: 30m
      - step: extract
        with: {format: xml, properties: {customer: /*/Customer}}
    on_bad_part: fail_part     # one bad record does not hold back the others
    failed_to: errors          # instead of suspending what fails

send_ports:
  orders:
    host: intake
    adapter: file
    # Each part has its own {{filename}}, whereas {{file.name}} is the same for all of them.
    endpoint: {directory: "/srv/orders/{{custom.customer}}", name: "{{filename}}", if_exists: rename, create_directories: true}
  archive:
    host: intake
    adapter: file
    endpoint: {directory: /srv/archive, name: "{{fairlead.id}}.xml.gz"}
    steps:
      - step: compress
        with: {format: gzip}
  errors:
    host: intake
    adapter: file
    endpoint: {directory: /srv/errors, name: "{{fairlead.id}}-{{filename}}"}

routes:
  - {name: orders, when: 'context["xml.message_type"] == "Order"', to: [orders]}
  - {name: everything, to: [archive]}
