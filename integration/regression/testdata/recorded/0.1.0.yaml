# Recorded from release 0.1.0 with -record. Do not edit.
cases:
  date-dotnet-layout:
    case: 0a6f1a8274
    arrived: 1
    lines: |
      out/yyyyMMdd-order.csv: "a"
  date-go-layout:
    case: c53d4d0fe2
    arrived: 1
    lines: |
      out/{yyyy/mm/dd}/{yyyymmdd}-day_{yyyy-mm-dd}-order.csv: "a"
  done-file-claimed:
    case: 3bf3719fb8
    arrived: 1
    lines: |
      out/a.csv: "a"
  done-file-fixed-name:
    case: 98acfb1139
    arrived: 2
    lines: |
      in/READY: untouched
      out/a.csv: "a"
      out/b.csv: "b"
  done-file-older-than-data:
    case: aab88c8d84
    arrived: 2
    lines: |
      out/a.csv: "being overwritten"
      out/b.csv: "b"
  done-file-per-file:
    case: da9e20c57d
    arrived: 1
    lines: |
      in/b.csv: untouched
      out/a.csv: "a"
  done-file-shared:
    case: fc47133c43
    arrived: 2
    lines: |
      out/a.pdf: "image"
      out/a.xml: "data"
  example-ftp-to-queue:
    case: 86a9490ea9
    arrived: 2
    lines: |
      out/readme.txt: untouched
      subject orders.in: "order 1"
      subject orders.in: "order 2"
  example-pop3-to-file:
    case: 481fff5c03
    arrived: 2
    lines: |
      mailbox: 0 emails
      var/spool/invoices/{id}.eml: 411 bytes, SHA-256 c424bd0fb7bc5ba1
      var/spool/invoices/{id}.eml: 411 bytes, SHA-256 eed8d434e5508158
  example-routes:
    case: ab3c623516
    arrived: 6
    lines: |
      srv/archive/{id} #1: "order 1"
      srv/archive/{id} #2: "notes"
      srv/archive/{id} #3: "order 2"
      srv/ledger/march.sta #1: "statement"
      srv/orders/a.edi #2: "order 2"
      srv/orders/b.edi #1: "order 1"
  existing-file-fails:
    case: 48900a2107
    arrived: 1
    lines: |
      in/a.txt: untouched
      location in: 1 suspended
      out/a.txt: untouched
      out/b.txt: "free"
  existing-file-replaced:
    case: c384397355
    arrived: 1
    lines: |
      out/a.txt: "new"
  files-claimed-with-checksum:
    case: ae62343fd8
    arrived: 2
    lines: |
      out/a.txt.sha256: "ca978112ca1bbdcafac231b39a23dc4da786eff8147c4e72b9807785afee48bb  a.txt\n"
      out/a.txt: "a"
  files-in-subdirectories:
    case: fd01547852
    arrived: 2
    lines: |
      done/{yyyy/mm/dd}/a.txt: "a"
      done/{yyyy/mm/dd}/acme/b.txt: "b"
      in/acme/old/c.txt: untouched
      out/a.txt: "a"
      out/b.txt: "b"
  files-kept:
    case: c3053cf850
    arrived: 2
    lines: |
      in/a.txt: untouched
      in/b.txt: untouched
      out/{id}-a.txt: "a"
      out/{id}-b.txt: "b"
  files-office-leftovers:
    case: 4ed0a64b2c
    arrived: 3
    lines: |
      out/Thumbs.db: "thumbnails"
      out/prices.xlsx: "prices"
      out/~$prices.xlsx: "lock"
  files-selected-by-pattern:
    case: a82c440b77
    arrived: 4
    lines: |
      in/.f.csv: untouched
      in/draft.csv: untouched
      in/e.csv.part: untouched
      out/B.CSV: "b"
      out/Müller & Söhne.csv: "c"
      out/a.csv: "a"
      out/empty.csv: ""
  ftp-to-ftp:
    case: b7f4d7efff
    arrived: 2
    lines: |
      done/a.edi: "a\r\nb\n"
      done/b.edi: "new"
      out/a.edi: "a\r\nb\n"
      out/b-{suffix}.edi: "new"
      out/b.edi: untouched
  ordered-by-name-appended:
    case: c63b70abc9
    arrived: 1
    lines: |
      out/journal.txt #0: "earlier\na\nb\nc\n"
  ordered-by-time:
    case: 2201ba63b5
    arrived: 4
    lines: |
      out/a.txt #2: "second"
      out/b.txt #4: "fourth"
      out/c.txt #1: "first"
      out/d.txt #3: "third"
  ordered-with-stray-file:
    case: 7fb966fa88
    arrived: 2
    lines: |
      in/README.txt: untouched
      out/1.txt #1: "order 1"
      out/2.txt #2: "order 2"
  port-below-location:
    case: f314a89e25
    arrived: 1
    lines: |
      in/archive/order.csv: "a"
  port-beside-location:
    case: 8062ce0c26
    arrived: 1
    lines: |
      in/order.csv.bak: "a"
  port-feeds-next-location:
    case: c1704b026f
    arrived: 1
    lines: |
      erp/order.csv: "a"
  port-in-excluded-subfolder:
    case: b327041803
    arrived: 1
    lines: |
      in/archive/order.csv: "a"
  port-output-read-again:
    case: b7475101c5
    arrived: 4
    lines: |
      erp/{id}: "a"
      erp/{id}: "a"
      erp/{id}: "a"
      in/archive/order.csv.bak.bak.bak: "a"
  port-output-routed-elsewhere:
    case: d034525f3b
    arrived: 1
    lines: |
      erp/order.csv.ready: "a"
  rename-compound-extension:
    case: c2081d4227
    arrived: 2
    lines: |
      out/backup.tar-{suffix}.gz: "new"
      out/backup.tar.gz: untouched
      out/orders.json-{suffix}.gz: "new"
      out/orders.json.gz: untouched
  rename-simple-extension:
    case: fd92a5beae
    arrived: 4
    lines: |
      out/README-{suffix}: "new"
      out/README: untouched
      out/free.json.gz: "new"
      out/orders-{suffix}.csv: "new"
      out/orders.csv: untouched
      out/report.2026.01-{suffix}.csv: "new"
      out/report.2026.01.csv: untouched
