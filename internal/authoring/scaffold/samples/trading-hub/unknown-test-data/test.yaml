location: partners
properties: {as2.from: ACME}
