properties: {mail.attachment: invoice.pdf}
