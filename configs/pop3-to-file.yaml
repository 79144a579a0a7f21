# yaml-language-server: $schema=schema/deployment.json
#
# Saves each email in a POP3 mailbox as a file, exactly once.
# ftp-to-queue.yaml explains the other keys.
hosts:
  mail:
    # Both ends run in one host, so that they move together. The directory must
    # be shared by all nodes that may own the host.
    clustered: true
    drain_timeout: 1m            # allow time for large emails

receive_locations:
  invoices:
    host: mail
    adapter: pop3
    # fairlead adapter describe pop3
    endpoint:
      address: mail.example.com:995
      tls: implicit
      user: invoices@example.com
      # A file on every node that may own the host, readable only by the service.
      # A trailing line break is ignored.
      password: ${file:/etc/fairlead/secrets/invoices-mailbox}
    schedule: {every: 1m}        # many servers reject more frequent logins
    to: [inbox]
    max_in_flight: 4

send_ports:
  inbox:
    host: mail
    adapter: file
    # fairlead adapter describe file
    endpoint:
      directory: /var/spool/invoices
      # The message ID makes each name unique.
      name: "{{fairlead.id}}.eml"
    retry: {attempts: 10, interval: 1m, backoff: 2}
    in_doubt: resend
