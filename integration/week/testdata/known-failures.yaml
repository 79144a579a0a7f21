# Failures that open issues cover. This list only shrinks: remove an entry with its fix.
#
# The suite names a failure FLOW/MISHAP/CHECK. An entry lists its flows under one of these keys:
#
#   always     Each of these flows must fail the checks.
#   some       The failure depends on timing, but at least one of these flows must have it.
#   sometimes  The failure depends on timing, and a run may not have it at all.

- issue: 75
  behavior: The alert of a port that is down counts only the messages in flight as waiting.
  mishap: outage
  checks: [backlog-alert]
  always: [
    acknowledge-x12, file-to-mail, folder-to-webhook, github-to-folder, graphql-to-folder, microsoft-graph-to-folder,
    queue-to-folder, readme-2, salesforce-to-folder, sftp-to-s3,
  ]

- issue: 75
  behavior: The number of undelivered items omits the messages that are still at the broker.
  mishap: outage
  checks: [backlog]
  always: [queue-to-folder]

- issue: 75
  behavior: A suspended email without a matching attachment cannot be read.
  mishap: bad-message
  checks: [unreadable]
  always: [mail-attachments-to-folder]

- issue: 76
  behavior: Orders of a batch that was open at the backup are delivered again, and not every repeat is reported.
  mishap: restore
  checks: [duplicate]
  sometimes: [daily-file]

- issue: 76
  behavior: A polled record that was waiting for its turn at the backup is delivered again without a notice.
  mishap: restore
  checks: [duplicate]
  sometimes: [github-to-folder, graphql-to-folder, microsoft-graph-to-folder, salesforce-to-folder]

- issue: 76
  behavior: A message from a broker or a caller stays in doubt if it was in flight at the backup and was delivered later.
  mishap: restore
  checks: [unfinished, "alert:messages-in-doubt"]
  always: [broker-bridge, queue-to-folder, uploads-to-folder]
