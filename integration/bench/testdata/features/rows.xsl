<xsl:stylesheet version="1.0" xmlns:xsl="http://www.w3.org/1999/XSL/Transform">
  <xsl:template match="/">
    <lines><xsl:apply-templates select="row | rows/row"/></lines>
  </xsl:template>
  <xsl:template match="row">
    <line id="{id}" total="{qty * 2}"><xsl:value-of select="concat(name, ', ', city)"/></line>
  </xsl:template>
</xsl:stylesheet>
