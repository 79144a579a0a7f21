# Routing, ordering, schedules and retries. To try it without deploying:
#
#   fairlead validate configs/routes.yaml
#   fairlead test route -f configs/routes.yaml --location partners --context ftp.name=a.edi --context ftp.directory=/acme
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
    # No `to`: the routes apply. Each partner's files stay in order.
    ordered: true
    order_by: 'context["ftp.directory"]'
    on_failure: hold           # a suspended file holds back that partner's later files
    max_in_flight: 16          # up to 16 partners in parallel
  statements:
    host: intake
    adapter: ftp
    endpoint: {address: "bank.example:21", user: acme, password: "${env:BANK_PASSWORD}", directory: /out}
    schedule: {cron: "30 6 * * 1-5", timezone: Europe/Paris}
    to: [ledger]
    track: content             # keep a copy in the message history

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
    window: "22:00-04:00"      # this system accepts files only at night
    timezone: Europe/Paris
    backup: archive            # gets the files that cannot be delivered

routes:
  - name: orders
    when: 'location == "partners" && context["ftp.name"].endsWith(".edi")'
    to: [orders, archive]
  - name: other partner files
    when: 'location == "partners" && !context["ftp.name"].endsWith(".edi")'
    to: [archive]
