files:
  supplier-orders/ORDERS-1.edi: order 1
  supplier-orders/ORDERS-2.edi: order 2
  supplier-orders/readme.txt: not an order
stays: [supplier-orders/readme.txt]
