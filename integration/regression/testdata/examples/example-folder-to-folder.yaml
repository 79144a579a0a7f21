files:
  inbox/order.csv: "id,qty\n17,2\n"
  inbox/notes.txt: "Call before delivery\n"
