<?xml version="1.0" encoding="UTF-8"?>
<xsl:stylesheet version="1.0" xmlns:xsl="http://www.w3.org/1999/XSL/Transform"
    xmlns:o="urn:acme:order" exclude-result-prefixes="o">
  <xsl:template match="o:Line">
    <Item sku="{@sku}" amount="{format-number(@quantity * @price, '0.00')}"/>
  </xsl:template>
</xsl:stylesheet>
