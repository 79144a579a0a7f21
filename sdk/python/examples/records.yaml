# The case for: fairlead step check fairlead-adapter-records --case records.yaml
with: {separator: ";"}
samples:
  - {name: orders.txt, content: "order;17\ninvoice;4\n"}
  - {name: windows.txt, content: "\uFEFForder;18\r\n"}
invalid:
  - {name: broken.txt, content: "order;19\nno separator\n"}
