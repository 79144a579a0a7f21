service:
  /orders: {body: '{"orders": [{"id": 1, "total": 12}, {"id": 2, "total": 30}], "next": "/orders?page=2"}'}
  /orders?page=2: {body: '{"orders": [{"id": 3, "total": 4.50}]}'}
