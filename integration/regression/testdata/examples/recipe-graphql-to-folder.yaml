service:
  /admin/api/2026-01/graphql.json:
    body: |
      {"data": {"orders": {
        "nodes": [{"legacyResourceId": "17", "name": "#1017", "updatedAt": "2026-03-01T10:00:00Z"}],
        "pageInfo": {"hasNextPage": false, "endCursor": "c1"}
      }}}
