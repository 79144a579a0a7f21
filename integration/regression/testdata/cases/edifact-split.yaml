about: An EDIFACT interchange is split into its messages.
location:
  steps:
    - {step: split, with: {format: edifact}}
files:
  in/orders.edi: "UNB+UNOA:2+ACME+GLOBEX+010203:1200+7'UNH+1+ORDERS:D:96A:UN'BGM+220+17'UNT+3+1'UNH+2+ORDERS:D:96A:UN'BGM+220+18'UNT+3+2'UNZ+2+7'"
