location: document
