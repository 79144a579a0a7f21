sql: |
  CREATE TABLE outbox (id INTEGER PRIMARY KEY AUTOINCREMENT, aggregatetype TEXT, aggregateid TEXT, type TEXT, payload TEXT);
  INSERT INTO outbox VALUES (NULL, 'order', '7', 'created', '{"total":12}'), (NULL, 'order', '7', 'paid', '{"paid":12}');
