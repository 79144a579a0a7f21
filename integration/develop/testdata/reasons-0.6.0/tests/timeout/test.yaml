location: timeout
