properties: {http.caller: acme}
