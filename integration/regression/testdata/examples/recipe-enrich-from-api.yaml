files:
  orders/order.json: '{"id": 42, "customer": 7, "lines": [{"sku": "A-1", "qty": 3}]}'
service:
  /customers/7: {body: '{"id": 7, "name": "Acme", "tier": "gold"}'}
