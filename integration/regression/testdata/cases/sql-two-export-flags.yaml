about: >-
  Two locations export one table, each with its own flag, and select a column that a trigger maintains.
  The services wait for each other, so that the ERP's flag is set while the CRM has the row.
deployment:
  hosts: {main: {clustered: true}}
  receive_locations:
    for-erp:
      host: main
      adapter: sql
      endpoint:
        driver: sqlite
        key: [id]
        volatile: [revision]
        query: SELECT id, revision FROM orders WHERE in_erp = 0
        after: UPDATE orders SET in_erp = 1 WHERE id = :id
      to: [erp]
    for-crm:
      host: main
      adapter: sql
      endpoint:
        driver: sqlite
        key: [id]
        volatile: [revision]
        query: SELECT id, revision FROM orders WHERE in_crm = 0
        after: UPDATE orders SET in_crm = 1 WHERE id = :id
      to: [crm]
  send_ports:
    erp: {host: main, adapter: http, endpoint: {url: "http://erp.example/erp"}}
    crm: {host: main, adapter: http, endpoint: {url: "http://crm.example/crm"}}
sql: |
  CREATE TABLE orders (id INTEGER PRIMARY KEY, in_erp INTEGER, in_crm INTEGER, revision INTEGER);
  CREATE TRIGGER touch AFTER UPDATE OF in_erp, in_crm ON orders BEGIN UPDATE orders SET revision = revision + 1 WHERE id = NEW.id; END;
  CREATE TABLE crm_called (id INTEGER PRIMARY KEY);
  INSERT INTO orders VALUES (1, 0, 0, 1);
service:
  /erp:
    until: SELECT 1 FROM crm_called
  /crm:
    run: INSERT OR IGNORE INTO crm_called VALUES (1)
    until: SELECT 1 FROM orders WHERE in_erp = 1
