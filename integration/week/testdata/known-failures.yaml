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
