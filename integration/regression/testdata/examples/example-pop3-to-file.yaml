files:
  invoices/invoice-1.pdf: invoice 1
  invoices/invoice-2.pdf: invoice 2
