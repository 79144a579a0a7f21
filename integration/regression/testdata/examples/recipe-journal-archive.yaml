deployment: # closes the batch without waiting for a day
  send_ports: {files: {batch: {max_messages: 1}}}
service:
  /v1/journal:
    body: '{"chunks": [{"id": "c:17", "date": "2026-03-02", "records": [{"id": "c:17:1"}]}], "more": false, "next": "c:17"}'
