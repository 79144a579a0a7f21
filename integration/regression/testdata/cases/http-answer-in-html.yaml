about: An HTTP service answers 200 with an HTML page.
port:
  adapter: http
  endpoint: {url: "http://erp.example/orders", directory: null, name: null, if_exists: null}
  retry: {attempts: 0}
service:
  /orders: {content_type: text/html, body: <html><body>Please sign in</body></html>}
files: {in/order.json: '{"id": 17}'}
