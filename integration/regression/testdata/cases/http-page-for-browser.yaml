about: A service renders an invoice as HTML for a browser, and the port expects HTML.
location:
  adapter: http
  reply_from: out
  endpoint: {listen: ":8080", path: /orders, directory: null, auth: bearer, callers: [{name: acme, token: "${secret:caller}"}]}
port:
  adapter: http
  endpoint: {url: "http://erp.example/orders", directory: null, name: null, if_exists: null, expect: {content_type: text/html}}
  retry: {attempts: 0}
service:
  /orders: {content_type: text/html, body: <html><body>Invoice 17</body></html>}
requests:
  - {path: /orders, body: browser, headers: {Accept: "text/html,*/*;q=0.8", Authorization: "Bearer ${secret:caller}"}}
