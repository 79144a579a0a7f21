location: from-acme
