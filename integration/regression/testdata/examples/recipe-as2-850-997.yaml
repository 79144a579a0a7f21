not_run: it needs an AS2 partner, and no release has the as2 adapter; the week suite runs it
