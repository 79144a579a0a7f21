about: A service answers 200 with an HTML page while a program waits for the response.
location:
  adapter: http
  reply_from: out
  endpoint: {listen: ":8080", path: /orders, directory: null, auth: bearer, callers: [{name: acme, token: "${secret:caller}"}]}
port:
  adapter: http
  endpoint: {url: "http://erp.example/orders", directory: null, name: null, if_exists: null}
  retry: {attempts: 0}
service:
  /orders: {content_type: text/html, body: <html><body>Down for maintenance</body></html>}
requests:
  - {path: /orders, body: browser, headers: {Accept: "text/html,*/*;q=0.8", Authorization: "Bearer ${secret:caller}"}}
  - {path: /orders, body: curl, headers: {Accept: "*/*", Authorization: "Bearer ${secret:caller}"}}
