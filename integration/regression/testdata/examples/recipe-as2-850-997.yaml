not_run: it needs an AS2 partner, which has no stand-in; the week suite runs it
