# Recorded from release 0.8.0 with -record. Do not edit.
cases:
  charset-and-gzip:
    case: b0616eb416
    arrived: 1
    lines: |
      in/greek.txt: untouched
      location in: 1 suspended
      out/names.txt.gz: gzip of "M\xfcller\r\n"
  csv-blank-rows:
    case: 4980aa60d2
    arrived: 1
    lines: |
      out/orders.json: "[\n{"id":"17","qty":"2","note":""},\n{"id":"18","qty":"1","note":"rush"}\n]\n"
  csv-empty-file:
    case: 173fc6be23
    arrived: 1
    lines: |
      in/empty.csv: untouched
      location in: 1 suspended
      out/orders.json: "[\n{"id":"17"}\n]\n"
  csv-encoding:
    case: 721cda2638
    arrived: 2
    lines: |
      out/utf8.json: "[\n{"id":"1","name":"Müller"}\n]\n"
      out/windows.json: "[\n{"id":"1","name":"Müller"}\n]\n"
  csv-filter:
    case: 09783b2a1c
    arrived: 2
    lines: |
      out/order-1.csv: "id,status\n1,new\n"
      out/order-3.csv: "id,status\n3,new\n"
  csv-loose-quotes:
    case: 265a208c48
    arrived: 1
    lines: |
      in/unclosed.csv: untouched
      location in: 1 suspended
      out/stray.json: "[\n{"id":"17","size":"3\\" nail"}\n]\n"
  csv-skip-lines:
    case: bf2ea92ee7
    arrived: 1
    lines: |
      in/no-title.csv: untouched
      location in: 1 suspended
      out/title.json: "[\n{"id":"17","qty":"2"},\n{"id":"18","qty":"1"}\n]\n"
  csv-sparse-rows:
    case: 9430b90ca3
    arrived: 1
    lines: |
      out/orders.json: "[\n{"id":"17","qty":"2","note":""},\n{"id":"","qty":"","note":"later"},\n{"id":"18","qty":"1","note":"rush"}\n]\n"
  csv-split:
    case: c760c9192a
    arrived: 2
    lines: |
      out/orders-000001.csv: "id,note\r\n1,a\r\n2,"b\nc"\r\n"
      out/orders-000002.csv: "id,note\r\n3,d\r\n"
  csv-split-bad-record:
    case: 13461aff83
    arrived: 2
    lines: |
      in/orders.csv: untouched
      location in: 1 suspended
      out/orders-000001.csv: "id,qty\n1,2\n"
      out/orders-000003.csv: "id,qty\n3,4\n"
  csv-to-json:
    case: 3b6d41c573
    arrived: 3
    lines: |
      out/commas.json: "[\n{"account":"00042","amount":12.50},\n{"account":"00043","amount":null}\n]\n"
      out/quoted.json: "[\n{"account":"Smith, \\"J\\"\\nLtd","amount":1}\n]\n"
      out/semicolons.json: "[\n{"account":"00042","amount":7}\n]\n"
  csv-to-xml:
    case: 335488383b
    arrived: 1
    lines: |
      out/orders.xml: "<?xml version="1.0" encoding="UTF-8"?>\n<Orders xmlns="urn:acme">\n<Order><id>17</id><unit_price>&lt;3</unit_price></Order>\n</Orders>\n"
  csv-without-records:
    case: 00722754ca
    arrived: 1
    lines: |
      in/error.csv: untouched
      in/header.csv: untouched
      location in: 2 suspended
      out/orders.json: "[\n{"id":"17","qty":"2"}\n]\n"
  csv-without-records-fields:
    case: 18453f721e
    arrived: 1
    lines: |
      out/header.json: "[]\n"
  date-dotnet-layout:
    case: 4d733115e3
    arrived: 1
    lines: |
      out/{yyyymmdd}-order.csv: "a"
  date-go-layout:
    case: 22fad59bb3
    arrived: 1
    lines: |
      out/{yyyy/mm/dd}/{yyyymmdd}-day_{yyyy-mm-dd}-order.csv: "a"
  done-file-claimed:
    case: a8a4da9e86
    arrived: 1
    lines: |
      out/a.csv: "a"
  done-file-fixed-name:
    case: 1d90d43b98
    arrived: 2
    lines: |
      in/READY: untouched
      out/a.csv: "a"
      out/b.csv: "b"
  done-file-older-than-data:
    case: 42bebc40ae
    arrived: 2
    lines: |
      out/a.csv: "being overwritten"
      out/b.csv: "b"
  done-file-per-file:
    case: 5432e090a4
    arrived: 1
    lines: |
      in/b.csv: untouched
      out/a.csv: "a"
  done-file-shared:
    case: 3a1dc079b2
    arrived: 2
    lines: |
      out/a.pdf: "image"
      out/a.xml: "data"
  edifact-split:
    case: 56aa6e732c
    arrived: 2
    lines: |
      out/orders-000001.edi: "UNB+UNOA:2+ACME+GLOBEX+010203:1200+7'UNH+1+ORDERS:D:96A:UN'BGM+220+17'UNT+3+1'UNZ+1+7'"
      out/orders-000002.edi: "UNB+UNOA:2+ACME+GLOBEX+010203:1200+7'UNH+2+ORDERS:D:96A:UN'BGM+220+18'UNT+3+2'UNZ+1+7'"
  example-folder-to-folder:
    case: 7174a3c012
    arrived: 2
    lines: |
      tmp/fairlead/out/notes.txt: "Call before delivery\n"
      tmp/fairlead/out/order.csv: "id,qty\n17,2\n"
  example-ftp-to-queue:
    case: 376bb895e1
    arrived: 2
    lines: |
      out/readme.txt: untouched
      subject orders.in: "order 1"
      subject orders.in: "order 2"
  example-pop3-to-file:
    case: 0e76fc4177
    arrived: 2
    lines: |
      mailbox: 0 emails
      var/spool/invoices/{id}.eml: 411 bytes, SHA-256 c424bd0fb7bc5ba1
      var/spool/invoices/{id}.eml: 411 bytes, SHA-256 eed8d434e5508158
  example-routes:
    case: f2b1ca781f
    arrived: 6
    lines: |
      srv/archive/{id} #1: "order 1"
      srv/archive/{id} #2: "notes"
      srv/archive/{id} #3: "order 2"
      srv/ledger/march.sta #1: "statement"
      srv/orders/a.edi #2: "order 2"
      srv/orders/b.edi #1: "order 1"
  example-steps:
    case: acf8084051
    arrived: 6
    lines: |
      srv/archive/{id}.xml.gz: gzip of "<?xml version="1.0" encoding="UTF-8"?>\n<Invoice><Customer>acme</Customer></Invoice>"
      srv/archive/{id}.xml.gz: gzip of "<?xml version="1.0" encoding="UTF-8"?>\n<Order><Customer>acme</Customer></Order>"
      srv/archive/{id}.xml.gz: gzip of "<?xml version="1.0" encoding="UTF-8"?>\n<Order><Customer>globex</Customer></Order>"
      srv/errors/{id}-truncated.xml: "<Batch><Order>"
      srv/orders/acme/batch-000001.xml: "<?xml version="1.0" encoding="UTF-8"?>\n<Order><Customer>acme</Customer></Order>"
      srv/orders/globex/batch-000002.xml: "<?xml version="1.0" encoding="UTF-8"?>\n<Order><Customer>globex</Customer></Order>"
  existing-file-fails:
    case: 12bb7ed130
    arrived: 1
    lines: |
      in/a.txt: untouched
      location in: 1 suspended
      out/a.txt: untouched
      out/b.txt: "free"
  existing-file-replaced:
    case: 9eb19c5898
    arrived: 1
    lines: |
      out/a.txt: "new"
  files-claimed-with-checksum:
    case: ebd512e801
    arrived: 2
    lines: |
      out/a.txt.sha256: "ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb  a.txt\n"
      out/a.txt: "a"
  files-in-subdirectories:
    case: 6f85955f40
    arrived: 2
    lines: |
      done/{yyyy/mm/dd}/a.txt: "a"
      done/{yyyy/mm/dd}/acme/b.txt: "b"
      in/acme/old/c.txt: untouched
      out/a.txt: "a"
      out/b.txt: "b"
  files-kept:
    case: bbbf6f6637
    arrived: 2
    lines: |
      in/a.txt: untouched
      in/b.txt: untouched
      out/{id}-a.txt: "a"
      out/{id}-b.txt: "b"
  files-office-leftovers:
    case: d223681727
    arrived: 1
    lines: |
      in/Thumbs.db: untouched
      in/~$prices.xlsx: untouched
      out/prices.xlsx: "prices"
  files-selected-by-pattern:
    case: 7a81bd0ede
    arrived: 4
    lines: |
      in/.f.csv: untouched
      in/draft.csv: untouched
      in/e.csv.part: untouched
      out/B.CSV: "b"
      out/Müller & Söhne.csv: "c"
      out/a.csv: "a"
      out/empty.csv: ""
  fixed-to-json:
    case: 7a7a2ed34f
    arrived: 1
    lines: |
      out/pay.json: "[\n{"account":"00042","amount":12.50},\n{"account":"43","amount":0.07}\n]\n"
  flat-null-in-required-field:
    case: 32058c5a11
    arrived: 2
    lines: |
      in/no-amount.json: untouched
      location in: 1 suspended
      out/no-account.txt: "P     001250rent\n"
      out/no-note.txt: "P42   001250    \n"
  ftp-to-ftp:
    case: 31239766f7
    arrived: 2
    lines: |
      done/a.edi: "a\r\nb\n"
      done/b.edi: "new"
      out/a.edi: "a\r\nb\n"
      out/b-{suffix}.edi: "new"
      out/b.edi: untouched
  hl7-overwritten-repeat:
    case: 6f6657d6ae
    arrived: 2
    lines: |
      in/repeated.hl7: untouched
      location in: 1 suspended
      out/other-field.hl7: "MSH|^~\\&|A|B|C|D|20260301||ADT^A08|1|P|2.5\rPID|1~2|X\r"
      out/single.hl7: "MSH|^~\\&|A|B|C|D|20260301||ADT^A08|1|P|2.5\rPID|1|X\r"
  hl7-undeclared-charset:
    case: f58c3ac33a
    arrived: 1
    lines: |
      in/exceeds.hl7: untouched
      location in: 1 suspended
      out/fits.hl7: "MSH|^~\\&|A|B|C|Ulm|20260301||ADT^A08|1|P|2.5\rPID|J\xf6rg\r"
  http-answer-in-html:
    case: 07caf340dc
    arrived: 1
    lines: |
      POST /orders (application/octet-stream): "{"id": 17}"
      in/order.json: untouched
      location in: 1 suspended
  http-answer-in-xml:
    case: 607d8fbf26
    arrived: 1
    lines: |
      POST /orders (application/octet-stream): "{"id": 17}"
  http-compressed-request:
    case: 0bd0e1ecdd
    arrived: 1
    lines: |
      out/{id}: "order 17"
      responses: [202]
  http-gzip-file:
    case: 7114ed7c60
    arrived: 1
    lines: |
      out/{id}: gzip of "order 17"
      responses: [202]
  http-page-for-browser:
    case: 809840a9ad
    arrived: 1
    lines: |
      POST /orders (application/octet-stream): "browser"
      responses: [200]
  http-page-relayed:
    case: ad447f5529
    arrived: 2
    lines: |
      POST /orders (application/octet-stream): "browser"
      POST /orders (application/octet-stream): "curl"
      location in: 2 suspended
      responses: [504 504]
  http-upload-without-name:
    case: 1e6395a1bc
    arrived: 2
    lines: |
      responses: [202]
      srv/edi/in/acme-orders.csv: "id,qty\n17,2\n"
      srv/edi/in/acme-{id}: "sku,price\nA,3\n"
  import-pass-through:
    case: d39e1d4c46
    arrived: 1
    lines: |
      c/erp/{id}.xml: "<Order/>"
  import-xml-pipelines:
    case: a1020266f2
    arrived: 1
    lines: |
      c/erp/{id}.xml: "<Order/>"
  init:
    case: 6067384b2f
    arrived: 1
    lines: |
      srv/app/out/order.csv: "item,quantity\npencil,10\neraser,20\n"
  json-array-item-source:
    case: da6c43a931
    arrived: 1
    lines: |
      out/order.csv: "id,sku\n1,A\n"
  json-drop-other-fields:
    case: a54527a20b
    arrived: 1
    lines: |
      in/other.json: untouched
      location in: 1 suspended
      out/good.csv: "id,qty\n1,2\n"
  json-nested-source:
    case: 909464ef97
    arrived: 1
    lines: |
      out/order.csv: "id,sku\n1,A\n2,\n"
  json-split:
    case: 540d1ee227
    arrived: 2
    lines: |
      in/returns.json: untouched
      location in: 1 suspended
      out/plain-000001.json: "{"id": 1}"
      out/plain-000002.json: "{"id": 2.50}"
  json-to-csv:
    case: fda1c0950d
    arrived: 1
    lines: |
      out/orders.csv: "id,address.city,note,total\n1,Lyon,,\n2,,"a,b",12.50\n"
  json-to-csv-listed-columns:
    case: 7d43a10ba8
    arrived: 1
    lines: |
      out/a.csv: "42,7\n"
  json-to-fixed-null:
    case: 5981abf830
    arrived: 1
    lines: |
      in/null.json: untouched
      location in: 1 suspended
      out/good.txt: "42   001250    \n"
  json-to-fixed-null-text:
    case: 7f3d64bf91
    arrived: 2
    lines: |
      out/full.txt: "Rear    5Oslo \n"
      out/short.txt: "         Oslo \n"
  nacha-round-trip:
    case: 915e64fe43
    arrived: 1
    lines: |
      srv/ach/to-bank/payroll.txt: 950 bytes, SHA-256 4274f8ab35307405
  ordered-by-name-appended:
    case: c63b70abc9
    arrived: 1
    lines: |
      out/journal.txt #0: "earlier\na\nb\nc\n"
  ordered-by-time:
    case: 7cddf515e0
    arrived: 4
    lines: |
      out/a.txt #2: "second"
      out/b.txt #4: "fourth"
      out/c.txt #1: "first"
      out/d.txt #3: "third"
  ordered-held-after-failure:
    case: 7315d864fd
    arrived: 1
    lines: |
      in/2.json: untouched
      in/3.json: untouched
      location in: 1 suspended
      out/1.json #1: "1"
  ordered-parts:
    case: fd496c5b2c
    arrived: 5
    lines: |
      out/a-000001.txt #4: "4\n"
      out/a-000002.txt #5: "5\n"
      out/b-000001.txt #1: "1\n"
      out/b-000002.txt #2: "2\n"
      out/b-000003.txt #3: "3\n"
  ordered-with-stray-file:
    case: f4777a5776
    arrived: 1
    lines: |
      in/1.txt.done: untouched
      in/1.txt: untouched
      in/2.txt.done: untouched
      in/2.txt: untouched
      in/README.txt: untouched
      out/0.txt #1: "order 0"
  parts-through-a-queue:
    case: 65a250436c
    arrived: 2
    lines: |
      out/orders-000001.txt: "same\n"
      out/orders-000002.txt: "same\n"
  planted:
    case: 76b50470bc
    arrived: 2
    lines: |
      out/a #1: "1\n"
      out/b #2: "2"
  port-below-location:
    case: bbf2005a18
    arrived: 1
    lines: |
      in/archive/order.csv: "a"
  port-beside-location:
    case: 0ed34c1583
    arrived: 1
    lines: |
      in/order.csv.bak: "a"
  port-feeds-next-location:
    case: 02f7399d98
    arrived: 1
    lines: |
      erp/order.csv: "a"
  port-in-excluded-subfolder:
    case: 0bbe8d4476
    arrived: 1
    lines: |
      in/archive/order.csv: "a"
  port-output-read-again:
    case: e737229328
    arrived: 4
    lines: |
      erp/{id}: "a"
      erp/{id}: "a"
      erp/{id}: "a"
      in/archive/order.csv.bak.bak.bak: "a"
  port-output-routed-elsewhere:
    case: 953341237b
    arrived: 1
    lines: |
      erp/order.csv.ready: "a"
  recipe-acknowledge-x12:
    case: 8f46b6d429
    arrived: 3
    lines: |
      srv/edi/acks/{id}.997 #1: 237 bytes, SHA-256 8c090e9fad6a2693
      srv/edi/documents/{id}.edi #1: "ISA*00*          *00*          *ZZ*ACME           *ZZ*SHOP           {masked}0*P*:~\nGS*PO*ACME*SHOP*20260304{masked}004010~\nST*850*0001~\nBEG*00*SA*A1~\nSE*3*0001~\n{masked}~\n{masked}~\n"
      srv/edi/rejected/{id}.edi #1: "ISA*00*          *00*          *ZZ*ACME           *ZZ*SHOP           {masked}0*P*:~\nGS*PO*ACME*SHOP*20260304{masked}004010~\nST*850*0002~\nBEG*00*SA*B2~\nSE*9*0002~\n{masked}~\n{masked}~\n"
  recipe-api-to-folder:
    case: 7cdd5f08a9
    arrived: 3
    lines: |
      srv/edi/out/order-1.json: "{"id": 1, "total": 12}"
      srv/edi/out/order-2.json: "{"id": 2, "total": 30}"
      srv/edi/out/order-3.json: "{"id": 3, "total": 4.50}"
  recipe-daily-file:
    case: 46145f9107
    arrived: 1
    lines: |
      srv/edi/out/orders-{yyyy-mm-dd}.csv: "id,qty\n17,5\n"
  recipe-enrich-from-api:
    case: c5453c576c
    arrived: 1
    lines: |
      srv/edi/out/order.json: "{"id":42,"customer":{"id":7,"name":"Acme"},"lines":[{"sku":"A-1","qty":3}]}\n"
  recipe-enrich-from-table:
    case: 175f3ff277
    arrived: 1
    lines: |
      srv/edi/out/order.json: "{"id":42,"customer":{"id":7,"name":"Acme"},"lines":[{"sku":"A-1","qty":3}]}\n"
      table customers: 7, Acme
      table customers: 8, Globex
  recipe-excel-to-json:
    case: eabf7345b7
    arrived: 1
    lines: |
      srv/edi/out/march.json: "[\n{"sku":"00420","price":1234.567,"valid_from":"2026-03-04"}\n]\n"
  recipe-folder-to-folder:
    case: c40862a9fe
    arrived: 1
    lines: |
      srv/edi/out/order.csv: "item,quantity\npencil,10\neraser,20\n"
  recipe-folder-to-webhook:
    case: ea627993b1
    arrived: 1
    lines: |
      POST /hooks/orders (application/json): "{"id": 17, "qty": 5}\n"
  recipe-ftp-to-sftp:
    case: 9e10a2d6a8
    arrived: 2
    lines: |
      in/payment.xml: "<Payment id="17" amount="59.80"/>\n"
      srv/archive/{yyyy/mm/dd}/{id}-payment.xml: "<Payment id="17" amount="59.80"/>\n"
  recipe-github-to-folder:
    case: 0b77913664
    arrived: 2
    lines: |
      srv/edi/out/issue-17.json #1: "{"number": 17, "updated_at": "2026-03-01T10:00:00Z"}"
      srv/edi/out/issue-9.json #2: "{"number": 9, "updated_at": "2026-03-02T10:00:00Z"}"
  recipe-graphql-to-folder:
    case: 7cfda84d89
    arrived: 1
    lines: |
      srv/edi/out/order-17.json #1: "{"legacyResourceId": "17", "name": "#1017", "updatedAt": "2026-03-01T10:00:00Z"}"
  recipe-hl7-to-json:
    case: f23a1379d3
    arrived: 1
    lines: |
      srv/lab/out/{id}.json: 290 bytes, SHA-256 b563fb21b2239962
  recipe-journal-archive:
    case: c50bf7139f
    arrived: 1
    lines: |
      srv/edi/out/journal-2026-03-02.jsonl #1: "{"id":"c:17:1"}\n"
  recipe-journal-log:
    case: 76ba63bed8
    arrived: 1
    lines: |
      POST /_bulk (application/x-ndjson) #1: "{"index":{"_index":"fairlead-2026-03-02","_id":"c:17:1"}}\n{"id":"c:17:1"}\n"
  recipe-json-to-xml:
    case: 15a9812438
    arrived: 1
    lines: |
      srv/partner/out/order.xml: "<?xml version="1.0" encoding="UTF-8"?>\n<Order xmlns="urn:acme:order" id="0042"><Recipient>Müller &amp; Co</Recipient><Line><Sku>A-1</Sku><Price currency="EUR">19.90</Price></Line></Order>\n"
  recipe-mail-attachments-to-folder:
    case: 390a558847
    arrived: 1
    lines: |
      mailbox INBOX: 0 emails
      mailbox Processed: 1 emails
      srv/invoices/{id}-invoice.pdf: "This text stands in for a PDF file.\n"
  recipe-microsoft-graph-to-folder:
    case: c30b7e0b24
    arrived: 1
    lines: |
      srv/edi/out/user-6e7b768e.json #1: "{"id": "6e7b768e", "displayName": "Ada Park"}"
  recipe-nacha:
    case: db3f0e4a67
    arrived: 4
    lines: |
      srv/ach/entries/payroll-000001.ach.json: 326 bytes, SHA-256 99e478a138068f92
      srv/ach/entries/payroll-000002.ach.json: 243 bytes, SHA-256 0c4d646010b90534
      srv/ach/entries/payroll-000003.ach.json: 243 bytes, SHA-256 81b2911c4caaa40a
      srv/ach/to-bank/payroll.txt: 950 bytes, SHA-256 2b4ce0aa4268490f
  recipe-outbox-to-folder:
    case: d78592883f
    arrived: 2
    lines: |
      srv/edi/out/created-1.json #1: "{"total":12}"
      srv/edi/out/paid-2.json #2: "{"paid":12}"
  recipe-queue-to-folder:
    case: 141b48f9e7
    arrived: 3
    lines: |
      srv/warehouse/in/{id}.json #1: "{"shipment": 1}"
      srv/warehouse/in/{id}.json #2: "{"shipment": 2}"
      srv/warehouse/in/{id}.json #3: "{"shipment": 3}"
  recipe-reshape-json-order:
    case: e9a20e9c34
    arrived: 1
    lines: |
      srv/erp/in/order.json: "{"order":"0042","buyer":"Müller","source":"casee9a20e9c34.shop","items":[{"sku":"A-1","quantity":3,"amount":59.70},{"sku":"B-2","quantity":1,"amount":0.10}],"total":59.80}\n"
  recipe-route-by-name:
    case: 23718daf09
    arrived: 2
    lines: |
      location inbox: 1 suspended
      srv/edi/in/notes.txt: untouched
      srv/edi/invoices/INVOIC-18.edi: "UNH+1+INVOIC:D:96A:UN'UNT+2+1'\n"
      srv/edi/orders/ORDERS-17.edi: "UNH+1+ORDERS:D:96A:UN'UNT+2+1'\n"
  recipe-salesforce-to-folder:
    case: ffd6e46c66
    arrived: 1
    lines: |
      srv/edi/out/order-801RO0000035WQgYAM.json #1: "{"Id": "801RO0000035WQgYAM", "Status": "Draft", "SystemModstamp": "2026-03-01T10:00:00.000+0000"}"
  recipe-scheduled-pickup:
    case: 51d0dc6c4d
    arrived: 1
    lines: |
      out/camt053-17.xml: untouched
      srv/statements/camt053-17.xml: "<Statement id="17"/>\n"
  recipe-sftp-customers:
    case: 034ea58410
    arrived: 1
    lines: |
      out/done/order.csv: "item,quantity\npencil,10\neraser,20\n"
      srv/edi/customers/acme/order.csv: "item,quantity\npencil,10\neraser,20\n"
  recipe-sftp-to-folder:
    case: e7c370dbed
    arrived: 1
    lines: |
      out/done/order.csv: "item,quantity\npencil,10\neraser,20\n"
      srv/edi/downloads/order.csv: "item,quantity\npencil,10\neraser,20\n"
  recipe-sftp-to-queue:
    case: 3466e35b86
    arrived: 1
    lines: |
      out/done/order.edi: "order 1"
      queued/order.edi: "order 1"
  recipe-uploads-to-folder:
    case: d1cb5c48a4
    arrived: 2
    lines: |
      responses: [202]
      srv/edi/in/acme-orders.csv: "id,qty\n17,2\n"
      srv/edi/in/acme-prices.csv: "sku,price\nA,3\n"
  recipe-x12-850-810:
    case: 05102ec126
    arrived: 4
    lines: |
      srv/edi/orders/{id}.json #1: 239 bytes, SHA-256 b00feaac28ad4105
      srv/edi/out/ACME-000000001.edi #1: 261 bytes, SHA-256 41bb029e8be8e6af
      srv/edi/out/ACME-000000002.edi #3: 261 bytes, SHA-256 ef88ae6de5b0e0df
      srv/edi/out/GLOBEX-000000001.edi #2: 263 bytes, SHA-256 9c1b6eb7f9e83ab6
  recipe-xsd:
    case: 44eb4e97b8
    arrived: 1
    lines: |
      srv/edi/out/order.xml: "<?xml version="1.0" encoding="UTF-8"?>\n<Order xmlns="urn:acme:order" id="17">\n  <Customer>Müller</Customer>\n  <Line sku="A-1" quantity="3" price="2.50"/>\n</Order>\n"
  recipe-xslt:
    case: 814909a013
    arrived: 1
    lines: |
      srv/edi/out/order.xml: "<?xml version="1.0" encoding="UTF-8"?>\n<Invoice order="17"><Customer>Müller</Customer><Item sku="A-1" amount="7.50"/></Invoice>\n"
  rename-compound-extension:
    case: 26fcbf49c7
    arrived: 2
    lines: |
      out/backup-{suffix}.tar.gz: "new"
      out/backup.tar.gz: untouched
      out/orders-{suffix}.json.gz: "new"
      out/orders.json.gz: untouched
  rename-simple-extension:
    case: c0232e1e15
    arrived: 4
    lines: |
      out/README-{suffix}: "new"
      out/README: untouched
      out/free.json.gz: "new"
      out/orders-{suffix}.csv: "new"
      out/orders.csv: untouched
      out/report.2026.01-{suffix}.csv: "new"
      out/report.2026.01.csv: untouched
  sql-destination-writes-back:
    case: c732beeb47
    arrived: 1
    lines: |
      POST /orders (application/json): "{"id":1,"status":"new","erp_number":null}"
      table orders: 1, sent, 5000
  sql-edited-then-deleted:
    case: 15a1f2a4da
    arrived: 1
    lines: |
      POST /orders (application/json): "{"id":1,"total":10}"
      location in: 1 suspended
      table orders: 1, new, 20
  sql-edited-then-marked:
    case: b1c7f4c2e3
    arrived: 1
    lines: |
      POST /orders (application/json): "{"id":1,"total":10}"
      location in: 1 suspended
      table orders: 1, new, 20
  sql-edited-with-version:
    case: 117c3d0012
    arrived: 2
    lines: |
      POST /orders (application/json): "{"id":1,"total":10}"
      POST /orders (application/json): "{"id":1,"total":20}"
      table orders: 1, sent, 20
  sql-rows-marked-as-sent:
    case: 71c7c17f74
    arrived: 2
    lines: |
      out/2.json: "{"id":2,"total":12.5,"note":null}"
      out/3.json: "{"id":3,"total":7,"note":"Müller"}"
      table orders: 1, sent, 1, <nil>
      table orders: 2, sent, 12.5, <nil>
      table orders: 3, sent, 7, Müller
  sql-two-export-flags:
    case: 511900ddfa
    arrived: 2
    lines: |
      POST /crm (application/json): "{"id":1,"revision":1}"
      POST /erp (application/json): "{"id":1,"revision":1}"
      table crm_called: 1
      table orders: 1, 1, 1, 3
  sql-unordered-aggregate:
    case: a3d7e5affd
    arrived: 1
    lines: |
      POST /orders (application/json): "{"id":1,"skus":"nut,bolt"}"
      table lines: 1, bolt
      table lines: 1, nut
      table orders: 1, sent
  transform-key-order:
    case: 0eca74c606
    arrived: 1
    lines: |
      out/order.json: 1087 bytes, SHA-256 3946e83e26f62fda
  transform-numbers-and-times:
    case: 5cac08bc2c
    arrived: 1
    lines: |
      in/text.json: untouched
      location in: 1 suspended
      out/numbers.json: "[{"total":59.70,"cents":1990,"twice":24,"large":false,"times":[981243000.5,981243000500.0,"2001-02-03T23:30:00Z",981243000]}]\n"
  whole-file-through-a-queue:
    case: a9cd42a43e
    arrived: 1
    lines: |
      out/orders.txt: "same\nsame\n"
  xml-extract:
    case: d617576abf
    arrived: 1
    lines: |
      out/17-2-true.xml: "<Order id="17"><Line/><Line/></Order>"
  xml-extract-not-of-nodes:
    case: 20922cf94e
    arrived: 1
    lines: |
      out/17-2-true.xml: "<Order id="17"><Line/><Line/></Order>"
  xml-split:
    case: f77959abbe
    arrived: 2
    lines: |
      out/orders-000001.xml: "<?xml version="1.0" encoding="UTF-8"?>\n<Order xmlns="urn:acme" id="1"/>"
      out/orders-000002.xml: "<?xml version="1.0" encoding="UTF-8"?>\n<Order xmlns="urn:acme" id="2">a &amp; b</Order>"
  xml-split-empty:
    case: 872b9d42f4
    arrived: 1
    lines: |
      in/misnamed.xml: untouched
      location in: 1 suspended
      out/orders-000001.xml: "<?xml version="1.0" encoding="UTF-8"?>\n<Order id="1"/>"
  xml-split-other-records:
    case: a7fa8207d5
    arrived: 1
    lines: |
      in/orders.xml: untouched
      location in: 1 suspended
      out/plain-000001.xml: "<?xml version="1.0" encoding="UTF-8"?>\n<Order id="4"/>"
  xml-to-csv:
    case: 5d822df190
    arrived: 1
    lines: |
      out/orders.csv: "id,sum.currency,sum\n1,EUR,5\n2,USD,7.10\n"
  xml-validate:
    case: 135ad2dedc
    arrived: 2
    lines: |
      in/truncated.xml: untouched
      location in: 1 suspended
      out/doctype.xml: "<!DOCTYPE a [<!ELEMENT a (#PCDATA)>]><a>1</a>"
      out/good.xml: "<a>1</a>"
applications:
  as2-850-997:
    .gitignore: |
      /documents/
      /rejected/
    app.yaml: |
      # Receive X12 orders over AS2. See docs/recipes/as2-850-997.md in the Fairlead manual.
      application: app
      # Relative paths start here on a cluster. fairlead dev uses this file's directory instead.
      base_directory: /srv/app

      defaults: "0.8"
      hosts:
        edi: {clustered: true}
      receive_locations:
        partners:
          host: edi
          adapter: as2
          keep: cluster             # the MDN does not wait for the 997
          endpoint:
            listen: ":4080"
            id: SHOP
            identity: ${secret:as2}
            partners: [{id: ACME, certificates: "${secret:acme}"}]
            partner_order: false    # orders do not wait behind a 997 while the partner is down
          on_bad_part: fail_part
          failed_to: rejected
          steps:
            - step: split
              with: {format: x12, acknowledge: true}
      send_ports:
        documents:
          host: edi
          adapter: file
          endpoint: {directory: documents, name: "{{fairlead.id}}.edi"}
        acme:
          host: edi
          adapter: as2
          endpoint:
            url: https://as2.acme.example/in
            id: SHOP
            identity: ${secret:as2}
            partner: {id: ACME, certificates: "${secret:acme}"}
            name: "{{fairlead.id}}.997"
            content_type: application/edi-x12
          retry: {attempts: 30, interval: 30s}
        rejected:
          host: edi
          adapter: file
          endpoint: {directory: rejected, name: "{{fairlead.id}}.edi"}
      routes:
        - when: 'context["edi.acknowledgment"] == ""'
          to: [documents]
        - when: 'context["edi.acknowledgment"] != "" && context["as2.from"] == "ACME"'
          to: [acme]
    tests/.gitattributes: |
      # Tests compare line endings too.
      * -text
    tests/sample/expected/acme/019b7ca9-8c88-75c3-98f4-b59e00000002.997: |
      ISA*00*          *00*          *ZZ*SHOP           *ZZ*ACME           *260102*0304*U*00401*195873299*0*P*:~
      GS*FA*SHOP*ACME*20260102*0304*195873300*X*004010~
      ST*997*0001~
      AK1*PO*5~
      AK2*850*0001~
      AK5*A~
      AK2*850*0002~
      AK5*R*4~
      AK9*P*2*2*1~
      SE*8*0001~
      GE*1*195873300~
      IEA*1*195873299~
    tests/sample/expected/documents/019b7ca9-8c88-75c3-98f4-b59e00000000.edi: |
      ISA*00*          *00*          *ZZ*ACME           *ZZ*SHOP           *260304*1200*U*00401*000000007*0*P*:~
      GS*PO*ACME*SHOP*20260304*1200*5*X*004010~
      ST*850*0001~
      BEG*00*SA*A1~
      SE*3*0001~
      GE*1*5~
      IEA*1*000000007~
    tests/sample/expected/rejected/019b7ca9-8c88-75c3-98f4-b59e00000001.edi: |
      ISA*00*          *00*          *ZZ*ACME           *ZZ*SHOP           *260304*1200*U*00401*000000007*0*P*:~
      GS*PO*ACME*SHOP*20260304*1200*5*X*004010~
      ST*850*0002~
      BEG*00*SA*B2~
      SE*9*0002~
      GE*1*5~
      IEA*1*000000007~
    tests/sample/input/orders.edi: |
      ISA*00*          *00*          *ZZ*ACME           *ZZ*SHOP           *260304*1200*U*00401*000000007*0*P*:~
      GS*PO*ACME*SHOP*20260304*1200*5*X*004010~
      ST*850*0001~
      BEG*00*SA*A1~
      SE*3*0001~
      ST*850*0002~
      BEG*00*SA*B2~
      SE*9*0002~
      GE*2*5~
      IEA*1*000000007~
    tests/sample/test.yaml: |
      properties: {as2.from: ACME}
  blob-to-folder:
    .gitignore: |
      /erp/
    app.yaml: |
      # Azure Blob Storage to a folder. See docs/recipes/blob-to-folder.md in the Fairlead manual.
      application: app
      # Relative paths start here on a cluster. fairlead dev uses this file's directory instead.
      base_directory: /srv/app

      defaults: "0.8"
      hosts:
        orders: {clustered: true}
      receive_locations:
        shop:
          host: orders
          adapter: azureblob
          endpoint:
            url: https://acme.blob.example    # https://ACCOUNT.blob.core.windows.net
            container: orders
            sas_token: ${secret:orders-sas}
            directory: in
            pattern: "*.json"
            stable_for: 0s
            after_delivery: move
            move_to: /done
          schedule: {every: 30s}
          to: [erp]
      send_ports:
        erp:
          host: orders
          adapter: file
          endpoint:
            directory: erp/orders
            name: "{{filename}}"
            if_exists: rename
    tests/.gitattributes: |
      # Tests compare line endings too.
      * -text
    tests/sample/expected/erp/order.json: |
      {"order": 17, "sku": "A-100", "quantity": 2}
    tests/sample/input/order.json: |
      {"order": 17, "sku": "A-100", "quantity": 2}
  broker-bridge:
    app.yaml: |
      # Bridge two brokers. See docs/recipes/broker-bridge.md in the Fairlead manual.
      application: app

      defaults: "0.8"
      hosts:
        bridge: {clustered: true}
      receive_locations:
        rabbit:
          host: bridge
          adapter: queue
          endpoint:
            broker: amqps://rabbit.example:5671
            user: fairlead
            password: ${secret:rabbit}
            queue: orders
            dead_letter_queue: orders.dead
          max_in_flight: 64
          to: [kafka]
      send_ports:
        kafka:
          host: bridge
          adapter: queue
          endpoint:
            broker: kafkas://kafka1.example:9093,kafkas://kafka2.example:9093
            user: fairlead
            password: ${secret:kafka}
            topic: orders
          max_in_flight: 64
    tests/.gitattributes: |
      # Tests compare line endings too.
      * -text
    tests/sample/expected/kafka/order.json: |
      {"id": 17, "qty": 5}
    tests/sample/input/order.json: |
      {"id": 17, "qty": 5}
  file-to-mail:
    app.yaml: |
      # Send files by mail. See docs/recipes/file-to-mail.md in the Fairlead manual.
      application: app

      defaults: "0.8"
      hosts:
        reports: {clustered: true}
      receive_locations:
        share:
          host: reports
          adapter: smb
          endpoint:
            address: files01.example
            share: finance
            domain: EXAMPLE
            user: fairlead
            password: ${secret:files01}
            directory: reports
            pattern: "*.pdf"
            after_delivery: move
            move_to: sent
          to: [controller]
      send_ports:
        controller:
          host: reports
          adapter: smtp
          endpoint:
            address: mail.example.com:587
            tls: starttls
            user: reports
            password: ${secret:smtp}
            from: Reports <reports@example.com>
            to: controller@example.com
            subject: "Report {{filename}}"
          rate: 30/m
    tests/.gitattributes: |
      # Tests compare line endings too.
      * -text
    tests/sample/expected/controller/report.pdf: |
      This text stands in for a PDF file.
    tests/sample/input/report.pdf: |
      This text stands in for a PDF file.
  folder-to-folder:
    .gitignore: |
      /in/
      /out/
    app.yaml: |
      # Folder to folder. See docs/recipes/folder-to-folder.md in the Fairlead manual.
      application: app
      # Relative paths start here on a cluster. fairlead dev uses this file's directory instead.
      base_directory: /srv/app

      defaults: "0.8"
      receive_locations:
        inbox:
          adapter: file
          endpoint: {directory: in}
          to: [outbox]
      send_ports:
        outbox:
          adapter: file
          endpoint: {directory: out, name: "{{filename}}", if_exists: rename}
    tests/.gitattributes: |
      # Tests compare line endings too.
      * -text
    tests/sample/expected/outbox/order.csv: |
      item,quantity
      pencil,10
      eraser,20
    tests/sample/input/order.csv: |
      item,quantity
      pencil,10
      eraser,20
  sepa-transfer:
    .gitignore: |
      /in/
      /bank/
    app.yaml: |
      # Turn a CSV file into a SEPA credit transfer. See configs/recipes/sepa-transfer/README.md in the Fairlead manual.
      application: app
      # Relative paths start here on a cluster. fairlead dev uses this file's directory instead.
      base_directory: /srv/app

      defaults: "0.8"
      hosts:
        payments: {clustered: true}
      receive_locations:
        inbox:
          host: payments
          adapter: file
          endpoint: {directory: in}
          schedule: {every: 5s}
          to: [bank]
          steps:
            - step: convert
              with:
                from: csv
                to: json
                on_empty: fail
                other_fields: fail # a column such as currency must not be ignored
                fields:
                  - {name: reference}
                  - {name: name}
                  - {name: iban}
                  - {name: amount, type: number}
                  - {name: date}
                  - {name: text}
            - step: transform
              files: [maps/transfer.jq]
              with: {program_file: maps/transfer.jq}
            - step: convert
              with: {from: json, to: xml, root: Document, namespace: "urn:iso:std:iso:20022:tech:xsd:pain.001.001.09", nulls: omit}
      send_ports:
        bank:
          host: payments
          adapter: file
          endpoint: {directory: bank, name: "{{filename}}", if_exists: rename}
    maps/transfer.jq: |
      # The account that pays.
      def debtor: {name: "Example Ltd", iban: "DE89370400440532013000", bic: "COBADEFFXXX"};

      def check(condition; $problem): if condition then . else error($problem) end;

      # In an IBAN, the letters A to Z count as 10 to 35.
      def has_correct_check_digits:
        (.[4:] + .[:4] | explode) as $codes
        | reduce $codes[] as $c (0; (if $c >= 65 then . * 100 + $c - 55 else . * 10 + $c - 48 end) % 97)
        | . == 1;

      def iban:
        gsub(" "; "") | ascii_upcase
        | check(test("^[A-Z]{2}[0-9]{2}[A-Z0-9]{11,30}$") and has_correct_check_digits; "iban is not a valid IBAN");

      # This refuses 1.000, which may mean a thousand.
      def amount:
        check(tostring | test("^[0-9]{1,9}([.][0-9]{1,2})?$"); "amount must be from 0.01 to 999999999.99, with at most two decimals")
        | check(. > 0; "amount must not be 0")
        | decimal_round(2);

      def payment: {
        reference: (.reference | check(test("^[-A-Za-z0-9 ?:().,'+/]{1,35}$"); "reference must have 1 to 35 SEPA characters")),
        name: (.name | check(test("\\S") and length <= 70; "name must have 1 to 70 characters")),
        iban: (.iban | iban),
        amount: (.amount | amount),
        date: (.date | strptime("%Y-%m-%d") | strftime("%Y-%m-%d")),
        text: (.text | check(length <= 140; "text must have at most 140 characters"))
      };

      def transaction: {
        PmtId: {EndToEndId: .reference},
        Amt: {InstdAmt: {"@Ccy": "EUR", "#text": .amount}},
        Cdtr: {Nm: .name},
        CdtrAcct: {Id: {IBAN: .iban}},
        RmtInf: (if .text == "" then null else {Ustrd: .text} end)
      };

      # The payments of one execution date.
      def batch($id): {
        PmtInfId: ($id[:27] + (.[0].date | gsub("-"; ""))),
        PmtMtd: "TRF",
        NbOfTxs: length,
        CtrlSum: (map(.amount) | add),
        PmtTpInf: {SvcLvl: {Cd: "SEPA"}},
        ReqdExctnDt: {Dt: .[0].date},
        Dbtr: {Nm: debtor.name},
        DbtrAcct: {Id: {IBAN: (debtor.iban | iban)}},
        DbtrAgt: {FinInstnId: {BICFI: debtor.bic}},
        ChrgBr: "SLEV",
        CdtTrfTxInf: map(transaction)
      };

      # An ID may have 35 characters.
      ($context["fairlead.id"] | gsub("-"; "")) as $id
      | map(payment)
      | {
          CstmrCdtTrfInitn: {
            GrpHdr: {
              MsgId: $id,
              CreDtTm: (now | floor | todate),
              NbOfTxs: length,
              CtrlSum: (map(.amount) | add),
              InitgPty: {Nm: debtor.name}
            },
            PmtInf: (group_by(.date) | map(batch($id)))
          }
        }
    tests/.gitattributes: |
      # Tests compare line endings too.
      * -text
    tests/invalid/expected/_suspended/amount.csv: |
      at most two decimals
    tests/invalid/expected/_suspended/iban.csv: |
      iban is not a valid IBAN
    tests/invalid/input/amount.csv: |
      reference,name,iban,amount,date,text
      PAY-0042,Acme Ltd,NL91ABNA0417164300,1.000,2027-01-15,Invoice 17
    tests/invalid/input/iban.csv: |
      reference,name,iban,amount,date,text
      PAY-0042,Acme Ltd,NL91ABNA0417164301,19.90,2027-01-15,Invoice 17
    tests/sample/expected/bank/payments.xml: |
      <?xml version="1.0" encoding="UTF-8"?>
      <Document xmlns="urn:iso:std:iso:20022:tech:xsd:pain.001.001.09"><CstmrCdtTrfInitn><GrpHdr><MsgId>019b7ca98c8870008000000000000001</MsgId><CreDtTm>2026-01-02T03:04:05Z</CreDtTm><NbOfTxs>3</NbOfTxs><CtrlSum>1220.10</CtrlSum><InitgPty><Nm>Example Ltd</Nm></InitgPty></GrpHdr><PmtInf><PmtInfId>019b7ca98c8870008000000000020270115</PmtInfId><PmtMtd>TRF</PmtMtd><NbOfTxs>2</NbOfTxs><CtrlSum>20.10</CtrlSum><PmtTpInf><SvcLvl><Cd>SEPA</Cd></SvcLvl></PmtTpInf><ReqdExctnDt><Dt>2027-01-15</Dt></ReqdExctnDt><Dbtr><Nm>Example Ltd</Nm></Dbtr><DbtrAcct><Id><IBAN>DE89370400440532013000</IBAN></Id></DbtrAcct><DbtrAgt><FinInstnId><BICFI>COBADEFFXXX</BICFI></FinInstnId></DbtrAgt><ChrgBr>SLEV</ChrgBr><CdtTrfTxInf><PmtId><EndToEndId>PAY-0042</EndToEndId></PmtId><Amt><InstdAmt Ccy="EUR">19.90</InstdAmt></Amt><Cdtr><Nm>Acme Ltd</Nm></Cdtr><CdtrAcct><Id><IBAN>NL91ABNA0417164300</IBAN></Id></CdtrAcct><RmtInf><Ustrd>Invoice 17</Ustrd></RmtInf></CdtTrfTxInf><CdtTrfTxInf><PmtId><EndToEndId>PAY-0044</EndToEndId></PmtId><Amt><InstdAmt Ccy="EUR">0.20</InstdAmt></Amt><Cdtr><Nm>Paper Supplies</Nm></Cdtr><CdtrAcct><Id><IBAN>BE68539007547034</IBAN></Id></CdtrAcct></CdtTrfTxInf></PmtInf><PmtInf><PmtInfId>019b7ca98c8870008000000000020270129</PmtInfId><PmtMtd>TRF</PmtMtd><NbOfTxs>1</NbOfTxs><CtrlSum>1200.00</CtrlSum><PmtTpInf><SvcLvl><Cd>SEPA</Cd></SvcLvl></PmtTpInf><ReqdExctnDt><Dt>2027-01-29</Dt></ReqdExctnDt><Dbtr><Nm>Example Ltd</Nm></Dbtr><DbtrAcct><Id><IBAN>DE89370400440532013000</IBAN></Id></DbtrAcct><DbtrAgt><FinInstnId><BICFI>COBADEFFXXX</BICFI></FinInstnId></DbtrAgt><ChrgBr>SLEV</ChrgBr><CdtTrfTxInf><PmtId><EndToEndId>PAY-0043</EndToEndId></PmtId><Amt><InstdAmt Ccy="EUR">1200.00</InstdAmt></Amt><Cdtr><Nm>Bolts, Nuts and Co</Nm></Cdtr><CdtrAcct><Id><IBAN>FR1420041010050500013M02606</IBAN></Id></CdtrAcct><RmtInf><Ustrd>Rent</Ustrd></RmtInf></CdtTrfTxInf></PmtInf></CstmrCdtTrfInitn></Document>
    tests/sample/input/payments.csv: |
      reference,name,iban,amount,date,text
      PAY-0042,Acme Ltd,NL91 ABNA 0417 1643 00,19.90,2027-01-15,Invoice 17
      PAY-0043,"Bolts, Nuts and Co",FR1420041010050500013M02606,1200,2027-01-29,Rent
      PAY-0044,Paper Supplies,BE68539007547034,0.2,2027-01-15,
  sftp-to-s3:
    app.yaml: |
      # SFTP to S3. See docs/recipes/sftp-to-s3.md in the Fairlead manual.
      application: app

      defaults: "0.8"
      hosts:
        invoices: {clustered: true}
      receive_locations:
        partner:
          host: invoices
          adapter: sftp
          endpoint:
            address: sftp.partner.example
            user: acme
            private_key: ${secret:partner-key}
            known_hosts: /etc/fairlead/known_hosts
            directory: out
            pattern: "*.csv"
          to: [bucket]
      send_ports:
        bucket:
          host: invoices
          adapter: s3
          endpoint:
            url: https://s3.storage.example    # for AWS: https://s3.REGION.amazonaws.com
            bucket: acme-invoices
            access_key_id: ${secret:s3-key-id}
            secret_access_key: ${secret:s3-key}
            directory: "invoices/{{now:2006/01/02}}"
            name: "{{filename}}"
            if_exists: rename
            content_type: text/csv
    tests/.gitattributes: |
      # Tests compare line endings too.
      * -text
    tests/sample/expected/bucket/2026/01/02/invoice.csv: |
      invoice,amount
      1042,59.80
    tests/sample/input/invoice.csv: |
      invoice,amount
      1042,59.80
  trading-hub:
    .gitignore: |
      /invoices/
      /problems/
      /orders/
    app.yaml: |
      # A trading hub. See docs/recipes/trading-hub.md in the Fairlead manual.
      application: app
      # Relative paths start here on a cluster. fairlead dev uses this file's directory instead.
      base_directory: /srv/app

      defaults: "0.8"
      tables:
        partners:
          defaults: {qualifier: ZZ}
          rows:
            acme: {as2: ACME, isa: ACME, url: "https://as2.acme.example/in"}
            globex: {as2: GLOBEX, isa: "4155550100", qualifier: "12", url: "https://edi.globex.example/as2"}
      counters:
        interchange: {per: "{{custom.partner}}", digits: 9}
      receive_locations:
        partners:
          adapter: as2
          keep: cluster             # the MDN does not wait for the 997
          endpoint:
            listen: ":4080"
            id: SHOP
            identity: ${secret:as2}
            partners: [{for_each: partners, id: "${row:as2}", certificates: "${secret:as2-${row}}"}]
            partner_order: false    # orders do not wait behind a 997 for a partner that is down
          on_bad_part: fail_part
          steps:
            - step: split
              with: {format: x12, acknowledge: true}
            - step: convert
              when: context["edi.acknowledgment"] == ""
              with: {from: x12, to: json, loops: [N9, N1, PO1, PO1/PID, PO1/N9, PO1/N1, CTT, AK2, AK2/AK3, AK9]}
            - step: transform
              when: context["edi.acknowledgment"] == ""
              with:
                inline_tables:
                  signers: [{for_each: partners, key: "${row:as2}", sender: "${row:qualifier}:${row:isa}"}]
                program: |
                  lookup("signers"; $context["as2.from"]) as $signer
                  | "\(.ISA.ISA05):\(.ISA.ISA06)" as $sender
                  | if $sender != $signer.sender then error("the interchange is from \($sender), but \($signer.key) has signed it and may only send as \($signer.sender)")
                    elif .ISA.ISA08 != "SHOP" then error("the interchange is for \(.ISA.ISA08)")
                    elif .ISA.ISA15 != "P" then error("the interchange is not production data: ISA15 is \(.ISA.ISA15)")
                    else .partner = .ISA.ISA06 end
        invoices:
          adapter: file
          endpoint: {directory: invoices}
          schedule: {every: 5s}
          steps:
            - step: extract
              with: {format: json, properties: {partner: partner, invoice: invoice}, required: [partner, invoice]}
            - step: transform
              with:
                inline_tables:
                  partners: [{for_each: partners, key: "${row:isa}", qualifier: "${row:qualifier}"}]
                program: |
                  (lookup("partners"; .partner; null) // error("no partner has the isa \(.partner); add its row and resume, or discard the invoice and submit a corrected one")) as $to
                  | {
                      ISA: {ISA05: "ZZ", ISA06: "SHOP", ISA07: $to.qualifier, ISA08: .partner, ISA12: "00401", ISA15: "P"},
                      GS: {GS01: "IN", GS08: "004010"},
                      ST: {ST01: "810"},
                      BIG: {BIG01: (.date | gsub("-"; "")), BIG02: .invoice, BIG04: required(.order)},
                      IT1: [.lines[] | {IT102: .quantity, IT103: required(.unit), IT104: .price, IT106: "VP", IT107: required(.sku)}],
                      TDS: {TDS01: ([.lines[] | .price * .quantity] | add * 100 | round)},
                      CTT: {CTT01: (.lines | length)}
                    }
        problems:
          adapter: sql
          endpoint:
            <<: &database {driver: postgres, address: db.example.com, database: edi, user: fairlead, password: "${secret:edi}"}
            query: |
              SELECT partner, control, invoice, sent_at, coalesce(answer, 'overdue') AS problem FROM invoices
              WHERE answer IS DISTINCT FROM 'accepted' AND reported IS DISTINCT FROM coalesce(answer, 'overdue')
                AND (answer = 'rejected' OR sent_at < now() - interval '24 hours')
            key: [partner, control, problem]
            version: [problem]
            after: UPDATE invoices SET reported = :problem WHERE partner = :partner AND control = :control
          to: [coordinator]
      send_ports:
        to:
          for_each: partners
          adapter: as2
          endpoint:
            url: ${row:url}
            id: SHOP
            identity: ${secret:as2}
            partner: {id: "${row:as2}", certificates: "${secret:as2-${row}}"}
            name: "{{fairlead.id}}.edi"
            content_type: application/edi-x12
          retry: {attempts: 30, interval: 30s}
        orders:
          adapter: file
          endpoint: {directory: orders, name: "{{fairlead.id}}.json"}
          steps:
            - step: transform
              with:
                program: |
                  {
                    partner,
                    interchange: .ISA.ISA13,
                    order: required(.BEG[0].BEG03),
                    lines: [.PO1[] | {sku: required(.PO107), quantity: (.PO102 | tonumber), unit: .PO103, price: (.PO104 | tonumber)}]
                  }
        record:                     # an invoice is numbered and recorded before it is sent, so its 997 finds it
          adapter: sql
          counters: [interchange]
          endpoint:
            <<: *database
            statement: INSERT INTO invoices (partner, control, invoice) VALUES (:partner, :control, :invoice) RETURNING control
            parameters: {partner: "{{custom.partner}}", control: "{{counter.interchange}}", invoice: "{{custom.invoice}}"}
          response_steps:
            - {step: transform, with: {program: $request}}
            - {step: convert, with: {from: json, to: x12, separators: {segment: "~\n"}, control_numbers: {ISA13: counter.interchange}}}
          response_routes:
            - {for_each: partners, when: 'context["custom.partner"] == "${row:isa}"', to: ["to-${row}"]}
        answers:
          adapter: sql
          endpoint:
            <<: *database
            statement: UPDATE invoices SET answer = CASE answer WHEN 'accepted' THEN answer ELSE :answer END WHERE partner = :partner AND control = :control
            if_no_rows: fail
          steps:
            - step: transform
              with:
                on_no_output: skip  # a TA1 counts only if it rejects the interchange, and not as a duplicate (025)
                program: |
                  if .TA1 then select(.TA1[0] | .TA104 == "R" and .TA105 != "025") | {partner, control: (.TA1[0].TA101 | tonumber), answer: "rejected"}
                  elif .AK1[0].AK101 != "IN" then error("the 997 is not for invoices")
                  else {
                    partner,
                    control: (.AK1[0].AK102 | tonumber),
                    answer: (if all(.AK9[0].AK901, .AK2[].AK5[0].AK501; IN("A", "E")) then "accepted" else "rejected" end)
                  } end
        coordinator:
          adapter: file
          endpoint: {directory: problems, name: "{{sql.column.partner}}-{{sql.column.control}}-{{sql.column.problem}}.json", if_exists: rename}
      routes:
        # With a route instead of `to`, a partner that hangs cannot take all of the location's messages in flight.
        - {name: invoices, when: 'location == "invoices"', to: [record]}
        - {name: orders, when: 'context["edi.st01"] == "850"', to: [orders]}
        - {name: answers, when: 'context["edi.acknowledgment"] == "" && (!("edi.st01" in context) || context["edi.st01"] == "997")', to: [answers]}
        - name: acknowledgments
          for_each: partners
          when: >-
            context["as2.from"] == "${row:as2}" && context["edi.acknowledgment"] != "" && context["edi.isa06"] == "SHOP"
            && context["edi.isa07"] == "${row:qualifier}" && context["edi.isa08"] == "${row:isa}"
          to: ["to-${row}"]
    tests/.gitattributes: |
      # Tests compare line endings too.
      * -text
    tests/accepted/expected/answers/997-000001.json: |
      {"partner":"ACME","control":1,"answer":"accepted"}
    tests/accepted/input/997.edi: |
      ISA*00*          *00*          *ZZ*ACME           *ZZ*SHOP           *260304*1200*U*00401*000000007*0*P*:~
      GS*FA*ACME*SHOP*20260306*1200*6*X*004010~
      ST*997*0001~
      AK1*IN*1~
      AK2*810*0001~
      AK5*A~
      AK9*A*1*1*1~
      SE*6*0001~
      GE*1*6~
      IEA*1*000000007~
    tests/accepted/test.yaml: |
      location: partners
      properties: {as2.from: ACME}
    tests/invoice/expected/record/9001.json: |
      {"ISA":{"ISA05":"ZZ","ISA06":"SHOP","ISA07":"12","ISA08":"4155550100","ISA12":"00401","ISA15":"P"},"GS":{"GS01":"IN","GS08":"004010"},"ST":{"ST01":"810"},"BIG":{"BIG01":"20260306","BIG02":"9001","BIG04":"A17"},"IT1":[{"IT102":12,"IT103":"EA","IT104":9.95,"IT106":"VP","IT107":"P-1"}],"TDS":{"TDS01":11940},"CTT":{"CTT01":1}}
    tests/invoice/expected/record/9001.json.request: |
      parameters.control: {{counter.interchange}} = 000000001
      parameters.invoice: {{custom.invoice}} = 9001
      parameters.partner: {{custom.partner}} = 4155550100
    tests/invoice/expected/to-globex/019b7ca9-8c88-78fd-aa1d-7fa100000000.edi: |
      ISA*00*          *00*          *ZZ*SHOP           *12*4155550100     *260102*0304*U*00401*000000001*0*P*>~
      GS*IN*SHOP*4155550100*20260102*0304*1*X*004010~
      ST*810*0001~
      BIG*20260306*9001**A17~
      IT1**12*EA*9.95**VP*P-1~
      TDS*11940~
      CTT*1~
      SE*6*0001~
      GE*1*1~
      IEA*1*000000001~
    tests/invoice/input/9001.json: |
      {"partner": "4155550100", "invoice": "9001", "date": "2026-03-06", "order": "A17", "lines": [{"sku": "P-1", "quantity": 12, "unit": "EA", "price": 9.95}]}
    tests/invoice/responses/record/1.json: |
      [{"control": 1}]
    tests/invoice/test.yaml: |
      location: invoices
    tests/rejected-interchange/expected/answers/ta1-000001.json: |
      {"partner":"ACME","control":1,"answer":"rejected"}
    tests/rejected-interchange/input/ta1.edi: |
      ISA*00*          *00*          *ZZ*ACME           *ZZ*SHOP           *260304*1200*U*00401*000000007*0*P*:~
      TA1*000000001*260306*1200*R*006~
      IEA*0*000000007~
    tests/rejected-interchange/test.yaml: |
      location: partners
      properties: {as2.from: ACME}
    tests/rejected/expected/answers/997-000001.json: |
      {"partner":"ACME","control":1,"answer":"rejected"}
    tests/rejected/input/997.edi: |
      ISA*00*          *00*          *ZZ*ACME           *ZZ*SHOP           *260304*1200*U*00401*000000007*0*P*:~
      GS*FA*ACME*SHOP*20260306*1200*6*X*004010~
      ST*997*0001~
      AK1*IN*1~
      AK2*810*0001~
      AK3*BIG*2**8~
      AK4*1**8~
      AK5*R*5~
      AK9*R*1*1*0~
      SE*8*0001~
      GE*1*6~
      IEA*1*000000007~
    tests/rejected/test.yaml: |
      location: partners
      properties: {as2.from: ACME}
    tests/sample/expected/orders/019b7ca9-8c88-75c3-98f4-b59e00000000.json: |
      {"partner":"ACME","interchange":"000000007","order":"A17","lines":[{"sku":"P-1","quantity":12,"unit":"EA","price":9.95}]}
    tests/sample/expected/to-acme/019b7ca9-8c88-75c3-98f4-b59e00000001.edi: |
      ISA*00*          *00*          *ZZ*SHOP           *ZZ*ACME           *260102*0304*U*00401*195873299*0*P*:~
      GS*FA*SHOP*ACME*20260102*0304*195873300*X*004010~
      ST*997*0001~
      AK1*PO*5~
      AK2*850*0001~
      AK5*A~
      AK9*A*1*1*1~
      SE*6*0001~
      GE*1*195873300~
      IEA*1*195873299~
    tests/sample/input/order.edi: |
      ISA*00*          *00*          *ZZ*ACME           *ZZ*SHOP           *260304*1200*U*00401*000000007*0*P*:~
      GS*PO*ACME*SHOP*20260304*1200*5*X*004010~
      ST*850*0001~
      BEG*00*SA*A17~
      PO1*1*12*EA*9.95**VP*P-1~
      CTT*1~
      SE*5*0001~
      GE*1*5~
      IEA*1*000000007~
    tests/sample/test.yaml: |
      location: partners
      properties: {as2.from: ACME}
    tests/unknown-receiver/expected/_suspended/order-000001.json: |
      step-failed: step 3 (transform)
    tests/unknown-receiver/expected/_suspended/order-000002.edi: |
      no-route
    tests/unknown-receiver/input/order.edi: |
      ISA*00*          *00*          *ZZ*ACME           *ZZ*OTHER          *260304*1200*U*00401*000000007*0*P*:~
      GS*PO*ACME*SHOP*20260304*1200*5*X*004010~
      ST*850*0001~
      BEG*00*SA*A17~
      PO1*1*12*EA*9.95**VP*P-1~
      CTT*1~
      SE*5*0001~
      GE*1*5~
      IEA*1*000000007~
    tests/unknown-receiver/test.yaml: |
      location: partners
      properties: {as2.from: ACME}
    tests/unknown-sender/expected/_suspended/order-000001.json: |
      step-failed: step 3 (transform)
    tests/unknown-sender/expected/_suspended/order-000002.edi: |
      no-route
    tests/unknown-sender/input/order.edi: |
      ISA*00*          *00*          *12*4155550100     *ZZ*SHOP           *260304*1200*U*00401*000000007*0*P*:~
      GS*PO*4155550100*SHOP*20260304*1200*5*X*004010~
      ST*850*0001~
      BEG*00*SA*A17~
      PO1*1*12*EA*9.95**VP*P-1~
      CTT*1~
      SE*5*0001~
      GE*1*5~
      IEA*1*000000007~
    tests/unknown-sender/test.yaml: |
      location: partners
      properties: {as2.from: ACME}
    tests/unknown-test-data/expected/_suspended/order-000001.json: |
      step-failed: step 3 (transform)
    tests/unknown-test-data/expected/to-acme/019b7ca9-8c88-75c3-98f4-b59e00000001.edi: |
      ISA*00*          *00*          *ZZ*SHOP           *ZZ*ACME           *260102*0304*U*00401*195873299*0*T*:~
      GS*FA*SHOP*ACME*20260102*0304*195873300*X*004010~
      ST*997*0001~
      AK1*PO*5~
      AK2*850*0001~
      AK5*A~
      AK9*A*1*1*1~
      SE*6*0001~
      GE*1*195873300~
      IEA*1*195873299~
    tests/unknown-test-data/input/order.edi: |
      ISA*00*          *00*          *ZZ*ACME           *ZZ*SHOP           *260304*1200*U*00401*000000007*0*T*:~
      GS*PO*ACME*SHOP*20260304*1200*5*X*004010~
      ST*850*0001~
      BEG*00*SA*A17~
      PO1*1*12*EA*9.95**VP*P-1~
      CTT*1~
      SE*5*0001~
      GE*1*5~
      IEA*1*000000007~
    tests/unknown-test-data/test.yaml: |
      location: partners
      properties: {as2.from: ACME}
