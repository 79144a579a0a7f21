service:
  /v1.0/users/delta: {body: '{"value": [{"id": "6e7b768e", "displayName": "Ada Park"}], "@odata.deltaLink": "/v1.0/users/delta?token=1"}'}
  /v1.0/users/delta?token=1: {body: '{"value": [], "@odata.deltaLink": "/v1.0/users/delta?token=1"}'}
