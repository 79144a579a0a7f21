files:
  partners/b.edi: order 1
  partners/notes.txt: notes
  partners/a.edi: order 2
  statements/march.sta: statement
