location: invoices
