<?xml version="1.0" encoding="UTF-8"?>
<Order xmlns="urn:acme:order" id="0042"><Recipient>Müller &amp; Co</Recipient><Line><Sku>A-1</Sku><Price currency="EUR">19.90</Price></Line></Order>
