about: An upload has a file part without a file name.
example: recipe-uploads-to-folder
requests:
  - path: /uploads
    headers: {X-Api-Key: "${secret:acme-key}", Content-Type: multipart/form-data; boundary=part}
    body: "--part\r\nContent-Disposition: form-data; name=batch\r\n\r\n1042\r\n\
      --part\r\nContent-Disposition: form-data; name=file; filename=orders.csv\r\n\r\nid,qty\n17,2\n\r\n\
      --part\r\nContent-Disposition: form-data; name=prices\r\nContent-Type: text/csv\r\n\r\nsku,price\nA,3\n\r\n\
      --part--\r\n"
