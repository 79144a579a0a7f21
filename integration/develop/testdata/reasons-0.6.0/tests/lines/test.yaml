location: lines
