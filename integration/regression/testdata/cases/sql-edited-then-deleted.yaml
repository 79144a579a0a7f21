about: A row is edited during its delivery, and is then to be deleted. The location has no version columns.
location:
  adapter: sql
  endpoint:
    directory: null
    driver: sqlite
    key: [id]
    on_change: alert
    query: SELECT id, total FROM orders WHERE status = 'new'
    after: DELETE FROM orders WHERE id = :id
port:
  adapter: http
  endpoint: {url: "http://erp.example/orders", directory: null, name: null, if_exists: null}
sql: |
  CREATE TABLE orders (id INTEGER PRIMARY KEY, status TEXT, total INTEGER);
  INSERT INTO orders VALUES (1, 'new', 10);
service:
  /orders:
    run: UPDATE orders SET total = 20
