service:
  /services/data/v63.0/query:
    body: '{"done": true, "records": [{"Id": "801RO0000035WQgYAM", "Status": "Draft", "SystemModstamp": "2026-03-01T10:00:00.000+0000"}]}'
