files:
  shipments/1: '{"shipment": 1}'
  shipments/2: '{"shipment": 2}'
  shipments/3: '{"shipment": 3}'
