<!-- Runs the EN 16931 rules, and fails if the document breaks one that is more than a warning. -->
<xsl:stylesheet version="3.0" expand-text="yes"
    xmlns:xsl="http://www.w3.org/1999/XSL/Transform" xmlns:svrl="http://purl.oclc.org/dsdl/svrl">
  <xsl:import href="EN16931-UBL-validation.xslt"/>

  <xsl:template match="/">
    <xsl:variable name="report"><xsl:apply-imports/></xsl:variable>
    <xsl:variable name="errors" select="$report//svrl:failed-assert[not(@flag = 'warning')]"/>
    <xsl:if test="empty($report//svrl:fired-rule)">
      <xsl:message terminate="yes">No rule applies to this document; use the rules for UBL.</xsl:message>
    </xsl:if>
    <xsl:for-each select="$errors[position() le 3]">
      <xsl:variable name="path" select="replace(@location, '\*:|\[namespace-uri[^\]]*\]', '')"/>
      <xsl:message>{$path}: {normalize-space(svrl:text)}</xsl:message>
    </xsl:for-each>
    <xsl:if test="$errors">
      <xsl:message terminate="yes">Broken rules: {distinct-values($errors/@id)}</xsl:message>
    </xsl:if>
  </xsl:template>
</xsl:stylesheet>
