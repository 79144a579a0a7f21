about: The receiving service stores its own number in the source row.
location:
  adapter: sql
  endpoint:
    directory: null
    driver: sqlite
    key: [id]
    volatile: [erp_number]
    query: SELECT * FROM orders WHERE status = 'new'
    after: UPDATE orders SET status = 'sent' WHERE id = :id
port:
  adapter: http
  endpoint: {url: "http://erp.example/orders", directory: null, name: null, if_exists: null}
sql: |
  CREATE TABLE orders (id INTEGER PRIMARY KEY, status TEXT, erp_number INTEGER);
  INSERT INTO orders VALUES (1, 'new', NULL);
service:
  /orders:
    run: UPDATE orders SET erp_number = coalesce(erp_number + 1, 5000)
