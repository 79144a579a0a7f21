about: Pending rows are delivered as JSON and marked.
location:
  adapter: sql
  endpoint:
    directory: null
    driver: sqlite
    key: [id]
    query: SELECT id, total, note FROM orders WHERE status = 'new'
    after: UPDATE orders SET status = 'sent' WHERE id = :id
port:
  endpoint: {name: "{{sql.column.id}}.json", if_exists: rename}
sql: |
  CREATE TABLE orders (id INTEGER PRIMARY KEY, status TEXT, total REAL, note TEXT);
  INSERT INTO orders VALUES (1, 'sent', 1, NULL), (2, 'new', 12.5, NULL), (3, 'new', 7, 'Müller');
