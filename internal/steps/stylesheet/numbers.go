package stylesheet

import (
	"regexp"
	"strings"
)

// libxml2 converts large and small numbers to strings with an exponent, which XPath forbids. The
// code here passes every value that may be such a number through a function that expands it.

// The functions have the xml prefix because it needs no declaration, which would show in the output.
const toString, toCopy = "xml:fairlead-string", "xml:fairlead-copy"

// numberFunctions defines toString and toCopy. libxml2 keeps 15 digits, so a larger number fails.
const numberFunctions = `<func:function name="` + toString + `"><xsl:param name="v"/><xsl:choose>
<xsl:when test="exsl:object-type($v) != 'number' or not(contains($v, 'e'))"><func:result select="string($v)"/></xsl:when>
<xsl:otherwise>
	<xsl:variable name="sign" select="substring('-', 1, $v &lt; 0)"/>
	<xsl:variable name="digits" select="translate(substring-before($v, 'e'), '-.', '')"/>
	<xsl:variable name="point" select="translate(substring-after($v, 'e'), '+', '') + 1"/>
	<xsl:if test="$point > 15"><xsl:message terminate="yes">a computed number has more than 15 digits, which libxslt would round; copy it as text, or set engine: dotnet</xsl:message></xsl:if>
	<xsl:choose xmlns:str="http://exslt.org/strings">
	<xsl:when test="$point &lt; 0"><func:result select="concat($sign, '0.', str:padding(-$point, '0'), $digits)"/></xsl:when>
	<xsl:when test="$point &lt; string-length($digits)"><func:result select="concat($sign, substring($digits, 1, $point), '.', substring($digits, $point + 1))"/></xsl:when>
	<xsl:otherwise><func:result select="concat($sign, substring(concat($digits, '00000000000000'), 1, $point))"/></xsl:otherwise>
	</xsl:choose>
</xsl:otherwise></xsl:choose></func:function>
<func:function name="` + toCopy + `"><xsl:param name="v"/><xsl:choose>
<xsl:when test="exsl:object-type($v) = 'number'"><func:result select="` + toString + `($v)"/></xsl:when>
<xsl:otherwise><func:result select="$v"/></xsl:otherwise></xsl:choose></func:function>`

const (
	xpathName   = `[\pL_][\pL\d_.:-]*`
	xpathStep   = `(@?(` + xpathName + `|\*)|\.\.?|(text|node|current)\(\))(\[\])*`
	stringCalls = `string|concat|substring-before|substring-after|normalize-space|translate`
)

var (
	xpathToken   = regexp.MustCompile(`(?s)` + literal + `|` + xpathName + `\s*\(?|.`)
	takesStrings = regexp.MustCompile(`^(` + stringCalls + `|starts-with|contains|string-length)$`)
	// needsNoExpansion matches the outline of an expression: its brackets and strings are empty.
	needsNoExpansion = regexp.MustCompile(`^\s*(|''|(` + stringCalls + `|substring|format-number|name|local-name|position|count)\(\)|(\$` +
		xpathName + `/)?/*` + xpathStep + `([/|]+` + xpathStep + `)*)\s*$`)
	templatePart = regexp.MustCompile(`\{\{|\{(` + literal + `|[^'"}])*\}`)
)

// expandIn rewrites the arguments of string functions in an expression, and passes its result to
// convert, unless that is "". It leaves syntax errors to the engine.
func expandIn(expression, convert string) string {
	r := expander{xpathToken.FindAllString(expression, -1)}
	return r.list(convert, convert, 0) + strings.Join(r.tokens, "")
}

type expander struct{ tokens []string }

// list consumes expressions up to and including a closing bracket. convert is the function for the
// first expression, and convertRest for the others.
func (r *expander) list(convert, convertRest string, depth int) string {
	var done, text, outline strings.Builder
	for {
		token := ""
		if len(r.tokens) > 0 {
			token, r.tokens = r.tokens[0], r.tokens[1:]
		}
		switch {
		case token == "" || token == "," || token == ")" || token == "]":
			if convert == "" || needsNoExpansion.MatchString(outline.String()) {
				done.WriteString(text.String() + token)
			} else {
				done.WriteString(convert + "(" + text.String() + ")" + token)
			}
			if token != "," {
				return done.String()
			}
			convert = convertRest
			text.Reset()
			outline.Reset()
		case token[0] == '\'' || token[0] == '"':
			text.WriteString(token)
			outline.WriteString("''")
		case token == "[" && depth < maxDepth:
			text.WriteString(token + r.list("", "", depth+1))
			outline.WriteString("[]")
		case strings.HasSuffix(token, "(") && depth < maxDepth:
			name, first, rest := strings.TrimSpace(token[:len(token)-1]), "", ""
			switch {
			case takesStrings.MatchString(name):
				first, rest = toString, toString
			case name == "key":
				rest = toCopy
			case name == "substring":
				first = toString
			}
			text.WriteString(token + r.list(first, rest, depth+1))
			outline.WriteString(name + "()")
		default:
			text.WriteString(token)
			outline.WriteString(token)
		}
	}
}

// expandNumbers returns the new value of an attribute.
func expandNumbers(e *element, a attribute) string {
	isInstruction := e.Space == xslNamespace || e.Space == functionsNamespace
	switch {
	case a.declaresNamespace():
		return a.value
	case e.is(xslNamespace, "value-of") && a.Local == "select":
		return expandIn(a.value, toString)
	case e.is(xslNamespace, "copy-of") && a.Local == "select", e.is(xslNamespace, "key") && a.Local == "use":
		return expandIn(a.value, toCopy)
	case isInstruction && (a.Local == "select" || a.Local == "test" || a.Local == "match"):
		return expandIn(a.value, "")
	case isInstruction && !e.is(xslNamespace, "element", "attribute"):
		return a.value
	}
	return templatePart.ReplaceAllStringFunc(a.value, func(part string) string {
		if part == "{{" {
			return part
		}
		return "{" + expandIn(part[1:len(part)-1], toString) + "}"
	})
}
