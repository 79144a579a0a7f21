about: >-
  A query aggregates an order's lines without ORDER BY. Nobody edits a row, but the database changes
  its plan during the delivery, which a new index forces here.
location:
  adapter: sql
  endpoint:
    directory: null
    driver: sqlite
    key: [id]
    on_change: alert
    query: SELECT id, (SELECT group_concat(sku) FROM lines WHERE order_id = orders.id) AS skus FROM orders WHERE status = 'new'
    after: UPDATE orders SET status = 'sent' WHERE id = :id
port:
  adapter: http
  endpoint: {url: "http://erp.example/orders", directory: null, name: null, if_exists: null}
sql: |
  CREATE TABLE orders (id INTEGER PRIMARY KEY, status TEXT);
  CREATE TABLE lines (order_id INTEGER, sku TEXT);
  INSERT INTO orders VALUES (1, 'new');
  INSERT INTO lines VALUES (1, 'nut'), (1, 'bolt');
service:
  /orders:
    run: CREATE INDEX IF NOT EXISTS by_order ON lines (order_id, sku)
