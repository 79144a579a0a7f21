<?xml version="1.0" encoding="UTF-8"?>
<!-- A map in the form that BizTalk's mapper generates, with functoids in C#. -->
<xsl:stylesheet version="1.0" xmlns:xsl="http://www.w3.org/1999/XSL/Transform"
    xmlns:msxsl="urn:schemas-microsoft-com:xslt" xmlns:s0="urn:acme:order"
    xmlns:var="http://schemas.microsoft.com/BizTalk/2003/var"
    xmlns:userCSharp="http://schemas.microsoft.com/BizTalk/2003/userCSharp"
    exclude-result-prefixes="msxsl var s0 userCSharp">
  <xsl:output method="xml" version="1.0" omit-xml-declaration="yes"/>

  <xsl:template match="/">
    <xsl:apply-templates select="/s0:Order"/>
  </xsl:template>

  <xsl:template match="/s0:Order">
    <xsl:variable name="var:v1" select="userCSharp:Upper(string(s0:Customer))"/>
    <Invoice order="{@id}">
      <Customer><xsl:value-of select="$var:v1"/></Customer>
      <xsl:for-each select="s0:Line">
        <Item sku="{@sku}" amount="{userCSharp:Amount(string(@quantity), string(@price))}"/>
      </xsl:for-each>
    </Invoice>
  </xsl:template>

  <msxsl:script language="C#" implements-prefix="userCSharp"><![CDATA[
public string Upper(string text)
{
    return text.ToUpperInvariant();
}

public string Amount(string quantity, string price)
{
    var invariant = System.Globalization.CultureInfo.InvariantCulture;
    return (decimal.Parse(quantity, invariant) * decimal.Parse(price, invariant)).ToString("0.00", invariant);
}
]]></msxsl:script>
</xsl:stylesheet>
