service:
  /repos/example/shop/issues: {body: '[{"number": 17, "updated_at": "2026-03-01T10:00:00Z"}, {"number": 9, "updated_at": "2026-03-02T10:00:00Z"}]'}
