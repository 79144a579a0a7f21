<?xml version="1.0" encoding="UTF-8"?>
<Invoice order="17"><Customer>Müller</Customer><Item sku="A-1" amount="7.50"/></Invoice>
