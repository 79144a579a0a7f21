location: part
