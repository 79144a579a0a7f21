# Read and write NACHA files. README.md explains how to try it.
hosts:
  payments: {clustered: true}
receive_locations:
  from-bank:
    host: payments
    adapter: file
    endpoint: {directory: /srv/ach/from-bank}
    schedule: {every: 5s}
    steps:
      - step: split
        files: [layout.yaml]
        with:
          format: flat
          layout: layout.yaml
          path: entries
          on_empty: drop
          properties: {company: batches.header.company_name, created: header.creation_date}
      - step: convert
        files: [layout.yaml]
        with: {from: flat, to: json, layout: layout.yaml}
  payroll:
    host: payments
    adapter: file
    endpoint: {directory: /srv/ach/payroll}
    schedule: {every: 5s}
    steps:
      - step: convert
        files: [layout.yaml]
        with: {from: json, to: flat, layout: layout.yaml, output_encoding: us-ascii}
send_ports:
  entries:
    host: payments
    adapter: file
    endpoint: {directory: /srv/ach/entries, name: "{{filename}}", if_exists: rename}
  to-bank:
    host: payments
    adapter: file
    endpoint: {directory: /srv/ach/to-bank, name: "{{filename}}", if_exists: rename}
routes:
  - when: 'location == "from-bank"'
    to: [entries]
  - when: 'location == "payroll"'
    to: [to-bank]
