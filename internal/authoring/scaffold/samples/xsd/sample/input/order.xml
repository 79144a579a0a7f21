<?xml version="1.0" encoding="UTF-8"?>
<Order xmlns="urn:acme:order" id="17">
  <Customer>Müller</Customer>
  <Line sku="A-1" quantity="3" price="2.50"/>
</Order>
