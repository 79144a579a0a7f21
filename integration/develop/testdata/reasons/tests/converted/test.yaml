location: converted
