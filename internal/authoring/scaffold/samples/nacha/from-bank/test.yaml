location: from-bank
