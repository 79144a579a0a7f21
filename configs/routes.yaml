# Routes, order, times and the failure ladder. Try it without deploying it:
#
#   fairlead validate configs/routes.yaml
#   fairlead route test -f configs/routes.yaml --location partners --context ftp.name=a.edi --context ftp.directory=/acme
#
hosts:
  intake: {clustered: true}
  outbound: {clustered: true}

receive_locations:
  partners:
    host: intake
    adapter: ftp
    endpoint: {address: "ftp.example:21", user: orders, password: "${env:PARTNERS_PASSWORD}", directory: /partners}
    schedule: {every: 30s, window: "Mon-Fri 06:00-22:00, Sat 08:00-12:00", timezone: Europe/Paris}
    # No `to`: the routes decide. Files of one partner keep their order.
    ordered: true
    order_by: 'context["ftp.directory"]'
    on_failure: hold           # the partner's next file waits until somebody has decided
    max_in_flight: 16          # partners, at once
  statements:
    host: intake
    adapter: ftp
    endpoint: {address: "bank.example:21", user: acme, password: "${env:BANK_PASSWORD}", directory: /out}
    schedule: {cron: "30 6 * * 1-5", timezone: Europe/Paris}
    to: [ledger]
    track: content             # a copy stays in the nodes' history, for a bounded time

send_ports:
  orders:
    host: outbound
    adapter: file
    endpoint: {directory: /srv/orders, name: "{{ftp.name}}", if_exists: rename}
    retry: {attempts: 5, interval: 30s, backoff: 2, jitter: 0.2}
  archive:
    host: outbound
    adapter: file
    endpoint: {directory: /srv/archive, name: "{{fairlead.id}}"}
    rate: 600/m
  ledger:
    host: outbound
    adapter: file
    endpoint: {directory: /srv/ledger, name: "{{ftp.name}}", if_exists: rename}
    window: "22:00-04:00"      # the ledger takes files at night
    timezone: Europe/Paris
    backup: archive            # what it refuses for good

routes:
  - name: orders
    when: 'location == "partners" && context["ftp.name"].endsWith(".edi")'
    to: [orders, archive]
  - name: everything else of partners
    when: 'location == "partners" && !context["ftp.name"].endsWith(".edi")'
    to: [archive]
