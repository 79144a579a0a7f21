location: no-output
