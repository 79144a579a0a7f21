about: An HTTP service answers 200 with XML that it labels as HTML.
port:
  adapter: http
  endpoint: {url: "http://erp.example/orders", directory: null, name: null, if_exists: null}
  retry: {attempts: 0}
service:
  /orders: {content_type: text/html, body: <accepted/>}
files: {in/order.json: '{"id": 17}'}
