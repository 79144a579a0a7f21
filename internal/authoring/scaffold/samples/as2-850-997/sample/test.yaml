properties: {as2.from: ACME}
