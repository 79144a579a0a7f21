location: array
