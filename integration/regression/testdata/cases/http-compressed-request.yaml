about: A caller sends a request with Content-Encoding.
location:
  adapter: http
  endpoint: {listen: ":8080", path: /orders, directory: null, auth: bearer, callers: [{name: acme, token: "${secret:caller}"}]}
port:
  endpoint: {name: "{{fairlead.id}}"}
requests:
  - path: /orders
    headers: {Content-Encoding: gzip, Authorization: "Bearer ${secret:caller}"}
    body: !!binary H4sIAAAAAAACA8svSkktUjA0BwBHlTJSCAAAAA== # "order 17"
