files:
  orders/order.json: '{"id": 42, "customer": 7, "lines": [{"sku": "A-1", "qty": 3}]}'
sql: |
  CREATE TABLE customers (id INTEGER PRIMARY KEY, name TEXT);
  INSERT INTO customers VALUES (7, 'Acme'), (8, 'Globex');
