location: split
