location: inbox
properties: {mail.attachment: order.csv}
