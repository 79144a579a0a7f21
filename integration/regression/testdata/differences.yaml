# Every known difference between a release and main. Each corrects a wrong result, and names a neighbor:
# a similar case, or another file of the same case, that was right and still is.
#
# In a diff, "-" marks what only the release does, and "+" what only main does. "#2" is the position
# of a delivery in an ordered flow, and "untouched" is an input file that is still in place.

- case: ordered-with-stray-file
  releases: [0.1.0, 0.2.0, 0.3.0]
  corrects: >-
    Later files overtook a file that had no done file yet, which broke the order. A stray file looks
    the same, so it blocks them too, with an alert.
  neighbor: done-file-per-file
  diff: |
    - out/1.txt #1: "order 1"
    - out/2.txt #2: "order 2"
    + in/1.txt.done: untouched
    + in/1.txt: untouched
    + in/2.txt.done: untouched
    + in/2.txt: untouched

# The next three corrections apply unless an application has the 0.4 defaults, or on_change: send.

- case: sql-unordered-aggregate
  releases: [0.4.0]
  corrects: A row that nobody edited was delivered again if the database returned its aggregate in another order.
  neighbor: sql-edited-then-marked
  diff: |
    - POST /orders (application/json): "{"id":1,"skus":"bolt,nut"}"

- case: sql-two-export-flags
  releases: [0.4.0]
  corrects: One location's after statement counted as an edit for the other location, which delivered the row again.
  neighbor: sql-edited-then-marked
  diff: |
    - POST /crm (application/json): "{"id":1,"revision":2}"

- case: sql-destination-writes-back
  releases: [0.4.0]
  corrects: A row that its destination updates was delivered twice, was never marked as sent, and was suspended.
  neighbor: sql-edited-then-marked
  diff: |
    - POST /orders (application/json): "{"id":1,"status":"new","erp_number":5000}"
    - location in: 1 suspended
    - table orders: 1, new, 5001
    + table orders: 1, sent, 5000

- case: sql-edited-then-deleted
  releases: [0.3.0]
  corrects: A change that no port had received was deleted with its row.
  neighbor: recipe-outbox-to-folder
  diff: |
    + location in: 1 suspended
    + table orders: 1, new, 20

- case: files-office-leftovers
  releases: [0.1.0, 0.2.0]
  corrects: Lock files and thumbnail caches were delivered as documents, and deleted.
  neighbor: out/prices.xlsx
  diff: |
    - out/Thumbs.db: "thumbnails"
    - out/~$prices.xlsx: "lock"
    + in/Thumbs.db: untouched
    + in/~$prices.xlsx: untouched

- case: done-file-older-than-data
  releases: [0.4.0, 0.5.0]
  corrects: A complete file that was uploaded after its done file was never delivered.
  neighbor: done-file-per-file
  diff: |
    - in/a.csv.done: untouched
    - in/a.csv: untouched
    + out/a.csv: "being overwritten"

- case: parts-through-a-queue
  releases: [0.3.0]
  corrects: After a queue, all parts had the name of their file, so they could overwrite each other.
  neighbor: whole-file-through-a-queue
  diff: |
    - out/orders-{suffix}.txt: "same\n"
    - out/orders.txt: "same\n"
    + out/orders-000001.txt: "same\n"
    + out/orders-000002.txt: "same\n"

- case: http-compressed-request
  releases: [0.3.0]
  corrects: The content was passed on compressed, without the header that said so.
  neighbor: http-gzip-file
  diff: |
    - out/{id}: gzip of "order 17"
    + out/{id}: "order 17"

- case: csv-blank-rows
  releases: [0.3.0]
  corrects: A blank row became a record of empty values.
  neighbor: csv-sparse-rows
  diff: |
    - out/orders.json: "[\n{"id":"17","qty":"2","note":""},\n{"id":"","qty":"","note":""},\n{"id":"18","qty":"1","note":"rush"}\n]\n"
    + out/orders.json: "[\n{"id":"17","qty":"2","note":""},\n{"id":"18","qty":"1","note":"rush"}\n]\n"

- case: csv-encoding
  releases: [0.3.0]
  corrects: UTF-8 text was decoded as Windows-1252, which garbled it.
  neighbor: out/windows.json
  diff: |
    - out/utf8.json: "[\n{"id":"1","name":"MÃ¼ller"}\n]\n"
    + out/utf8.json: "[\n{"id":"1","name":"Müller"}\n]\n"

- case: csv-loose-quotes
  releases: [0.3.0]
  corrects: A quotation mark that was never closed merged the following records into one value.
  neighbor: out/stray.json
  diff: |
    - out/unclosed.json: "[\n{"id":"17","size":"large\\n18,small\\n"}\n]\n"
    + in/unclosed.csv: untouched
    + location in: 1 suspended

- case: csv-skip-lines
  releases: [0.3.0]
  corrects: The header was skipped, so the first record was lost and its values became the column names.
  neighbor: out/title.json
  diff: |
    - out/no-title.json: "[\n{"17":"18","2":"1"}\n]\n"
    + in/no-title.csv: untouched
    + location in: 1 suspended

- case: csv-without-records
  releases: [0.3.0]
  corrects: An error text, or a single line that may be a record, was delivered as an empty list.
  neighbor: csv-without-records-fields
  diff: |
    - out/error.json: "[]\n"
    - out/header.json: "[]\n"
    + in/error.csv: untouched
    + in/header.csv: untouched
    + location in: 2 suspended

- case: json-array-item-source
  releases: [0.3.0]
  corrects: The column was empty although the item exists.
  neighbor: json-nested-source
  diff: |
    - out/order.csv: "id,sku\n1,\n"
    + out/order.csv: "id,sku\n1,A\n"

- case: json-drop-other-fields
  releases: [0.3.0]
  corrects: A record with none of the listed fields was delivered as an empty row.
  neighbor: out/good.csv
  diff: |
    - out/other.csv: "id,qty\n,\n"
    + in/other.json: untouched
    + location in: 1 suspended

- case: json-split
  releases: [0.3.0]
  corrects: The records in the other array were discarded silently.
  neighbor: out/plain-000001.json
  diff: |
    - out/returns-000001.json: "{"id": 3}"
    + in/returns.json: untouched
    + location in: 1 suspended

- case: json-to-csv-without-header
  releases: [0.3.0]
  corrects: The order of the columns followed each message, so the account and the amount could swap places.
  neighbor: json-to-csv-listed-columns
  diff: |
    - out/a.csv: "42,7\n"
    - out/b.csv: "7,42\n"
    + the deployment is refused

- case: xml-extract
  releases: [0.3.0]
  corrects: not() of the number 0 was false.
  neighbor: xml-extract-not-of-nodes
  diff: |
    - out/17-2-false.xml: "<Order id="17"><Line/><Line/></Order>"
    + out/17-2-true.xml: "<Order id="17"><Line/><Line/></Order>"

- case: xml-split-empty
  releases: [0.3.0]
  corrects: A document with misnamed records was dropped as empty.
  neighbor: out/orders-000001.xml
  diff: |
    + in/misnamed.xml: untouched
    + location in: 1 suspended

- case: xml-split-other-records
  releases: [0.3.0]
  corrects: The other repeated elements were discarded silently.
  neighbor: xml-split
  diff: |
    - out/orders-000001.xml: "<?xml version="1.0" encoding="UTF-8"?>\n<Order id="1"/>"
    + in/orders.xml: untouched
    + location in: 1 suspended

- case: xml-validate
  releases: [0.3.0]
  corrects: Well-formed XML with an internal DOCTYPE subset was suspended.
  neighbor: out/good.xml
  diff: |
    - in/doctype.xml: untouched
    - location in: 2 suspended
    + location in: 1 suspended
    + out/doctype.xml: "<!DOCTYPE a [<!ELEMENT a (#PCDATA)>]><a>1</a>"

- case: http-answer-in-html
  releases: [0.3.0]
  corrects: A sign-in page counted as a confirmation, so the file was deleted.
  neighbor: http-answer-in-xml
  diff: |
    + in/order.json: untouched
    + location in: 1 suspended

- case: rename-compound-extension
  releases: [0.1.0, 0.2.0, 0.3.0, 0.4.0]
  corrects: The suffix split the extension, so a consumer of *.json.gz never saw the file.
  neighbor: rename-simple-extension
  diff: |
    - out/backup.tar-{suffix}.gz: "new"
    - out/orders.json-{suffix}.gz: "new"
    + out/backup-{suffix}.tar.gz: "new"
    + out/orders-{suffix}.json.gz: "new"

- case: date-dotnet-layout
  releases: [0.1.0, 0.2.0, 0.3.0, 0.4.0]
  corrects: The name had the layout's letters instead of a date.
  neighbor: date-go-layout
  diff: |
    - out/yyyyMMdd-order.csv: "a"
    + out/{yyyymmdd}-order.csv: "a"

- case: port-output-read-again
  releases: [0.5.0]
  corrects: A message was suspended in a loop that ends by itself.
  neighbor: port-output-routed-elsewhere
  diff: |
    - in/archive/order.csv.bak.bak: "a"
    - location in: 1 suspended
    + erp/{id}: "a"
    + in/archive/order.csv.bak.bak.bak: "a"

- case: json-to-fixed-null-text
  releases: [0.5.0]
  corrects: A record was suspended for an empty street line or discount.
  neighbor: json-to-fixed-null
  diff: |
    - in/short.json: untouched
    - location in: 1 suspended
    + out/short.txt: "         Oslo \n"

- case: json-to-fixed-null
  releases: [0.3.0, 0.4.0]
  corrects: A missing amount was written as spaces.
  neighbor: json-to-fixed-null-text
  diff: |
    - out/null.txt: "43         rent\n"
    + in/null.json: untouched
    + location in: 1 suspended

- case: flat-null-in-required-field
  releases: [0.4.0]
  corrects: A missing amount was written as spaces.
  neighbor: out/no-note.txt
  diff: |
    - out/no-amount.txt: "P42         rent\n"
    + in/no-amount.json: untouched
    + location in: 1 suspended

- case: flat-null-in-required-field
  releases: [0.5.0]
  corrects: A null failed in every text field, even without not_blank.
  neighbor: out/no-note.txt
  diff: |
    - in/no-account.json: untouched
    - location in: 2 suspended
    + location in: 1 suspended
    + out/no-account.txt: "P     001250rent\n"

- case: http-page-relayed
  releases: [0.5.0]
  corrects: A caller that accepts any type got 500 for every HTML response, even if the service had done the work.
  neighbor: http-page-for-browser
  diff: |
    - responses: [200 500]
    + responses: [200 200]

- case: http-upload-without-name
  releases: [0.4.0]
  corrects: A file part without a file name was accepted, but not delivered.
  neighbor: recipe-uploads-to-folder
  diff: |
    + srv/edi/in/acme-{id}: "sku,price\nA,3\n"

- case: csv-empty-file
  releases: [0.6.0]
  corrects: An empty file was suspended, although the flow had not asked for the defaults of 0.6.
  neighbor: csv-empty-file-defaults
  diff: |
    - in/empty.csv: untouched
    - location in: 1 suspended
    + out/empty.json: "[]\n"

- case: hl7-undeclared-charset
  releases: [0.6.0]
  corrects: One feed had two character sets, and its messages declared neither.
  neighbor: hl7-undeclared-charset-defaults
  diff: |
    - out/fits.hl7: "MSH|^~\\&|A|B|C|Ulm|20260301||ADT^A08|1|P|2.5\rPID|J\xf6rg\r"
    + out/fits.hl7: "MSH|^~\\&|A|B|C|Ulm|20260301||ADT^A08|1|P|2.5\rPID|Jörg\r"

- case: hl7-overwritten-repeat
  releases: [0.5.0]
  corrects: A valid message was suspended for a repeated field that the flow does not touch.
  neighbor: out/single.hl7
  diff: |
    - in/other-field.hl7: untouched
    - location in: 2 suspended
    + location in: 1 suspended
    + out/other-field.hl7: "MSH|^~\\&|A|B|C|D|20260301||ADT^A08|1|P|2.5\rPID|1~2|X\r"

- case: hl7-overwritten-repeat
  releases: [0.6.0]
  corrects: The second repetition of a hidden field was delivered.
  neighbor: out/other-field.hl7
  diff: |
    - out/repeated.hl7: "MSH|^~\\&|A|B|C|D|20260301||ADT^A08|1|P|2.5\rPID|1|X~b\r"
    + in/repeated.hl7: untouched
    + location in: 1 suspended
