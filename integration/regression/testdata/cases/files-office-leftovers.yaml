about: A shared folder has the files that Office and Windows leave behind.
files:
  in/prices.xlsx: prices
  in/~$prices.xlsx: lock
  in/Thumbs.db: thumbnails
stays: [in/~$prices.xlsx, in/Thumbs.db]
