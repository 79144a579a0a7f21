about: An HTTP service answers 200 with an HTML page.
since: 0.3.0
port:
  adapter: http
  endpoint: {url: "http://erp.example/orders", directory: null, name: null}
  retry: {attempts: 0}
service:
  /orders: {content_type: text/html, body: <html><body>Please sign in</body></html>}
files: {in/order.json: '{"id": 17}'}
