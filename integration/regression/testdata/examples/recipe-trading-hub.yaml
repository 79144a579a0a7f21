not_run: it needs AS2 partners and PostgreSQL, which have no stand-ins; the week suite runs it
