"""Calls the orders service with both SOAP versions, directly and through a relay."""

import sys

import zeep

service, relay11, relay12 = sys.argv[1:]
client = zeep.Client("testdata/orders.wsdl")
client.transport.session.trust_env = False
for binding, address in [
    ("Soap11", service + "/1.1"),
    ("Soap11", relay11),
    ("Soap12", service + "/1.2"),
    ("Soap12", relay12),
]:
    orders = client.create_service("{urn:orders}" + binding, address)
    for order in ["größe-7", "unknown"]:
        try:
            print(orders.Track(order))
        except zeep.exceptions.Fault as fault:
            print("fault:", fault.message)
