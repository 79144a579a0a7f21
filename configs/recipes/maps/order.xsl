<?xml version="1.0" encoding="UTF-8"?>
<!-- Turns an order into an invoice. -->
<xsl:stylesheet version="1.0" xmlns:xsl="http://www.w3.org/1999/XSL/Transform"
    xmlns:o="urn:acme:order" exclude-result-prefixes="o">
  <xsl:include href="lines.xsl"/>
  <xsl:output method="xml" encoding="UTF-8"/>

  <xsl:template match="/o:Order">
    <Invoice order="{@id}">
      <Customer><xsl:value-of select="o:Customer"/></Customer>
      <xsl:apply-templates select="o:Line"/>
    </Invoice>
  </xsl:template>

  <!-- Without this rule, XSLT would output the text of any other document. -->
  <xsl:template match="/*" priority="-1">
    <xsl:message terminate="yes">the root element is not urn:acme:order#Order</xsl:message>
  </xsl:template>
</xsl:stylesheet>
