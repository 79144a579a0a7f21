package stylesheet

import (
	"regexp"
	"strings"
)

// xsltproc has no option that forbids reading files, so stylesheets are checked before it sees them.

// evaluates has the namespaces in which libxslt can evaluate a string as an expression.
var evaluates = map[string]bool{"http://exslt.org/dynamic": true, "http://icl.com/saxon": true}

// writes has the elements that write files, by namespace.
var writes = map[string]string{
	xslNamespace: "document", "http://exslt.org/common": "document", "http://www.jclark.com/xt": "document",
	"org.apache.xalan.xslt.extensions.Redirect": "write",
}

const (
	literal = `'[^']*'|"[^"]*"`
	// There is no word boundary, because libxml2 needs none after an operator such as "or".
	documentCall = `(document\s*\()(?:\s*(` + literal + `)\s*\))?`
)

var (
	inTemplate = regexp.MustCompile(documentCall)
	// inExpression also matches strings and prefixed names, to skip them.
	inExpression = regexp.MustCompile(literal + `|[A-Za-z]\w*:[A-Za-z][\w-]*|` + documentCall)
)

// confine refuses an element that could reach outside the bundle, and links the files that it reads.
func confine(d *document, e *element, link linker) error {
	if writes[e.Space] == e.Local {
		return e.errorf("<%s> writes a file, which is not allowed; output one document, and add a split step", e.Local)
	}
	for _, a := range e.attributes {
		var err error
		switch {
		case a.declaresNamespace() && evaluates[a.value]:
			err = e.errorf("the extensions of %s are not allowed, because they can read any file; remove that namespace", a.value)
		case a.declaresNamespace() || !strings.Contains(a.value, "document"):
		case e.Space == xslNamespace && (a.Local == "select" || a.Local == "test"):
			err = linkDocuments(d, e, a, inExpression, link)
		case e.is(xslNamespace, "import", "include") && a.Local == "href":
		case e.Space == xslNamespace || a.Local == "select" || strings.Contains(a.value, "{"):
			err = linkDocuments(d, e, a, inTemplate, link)
		}
		if err != nil {
			return err
		}
	}
	return refuseBase(e)
}

func linkDocuments(d *document, e *element, a attribute, calls *regexp.Regexp, link linker) error {
	var value strings.Builder
	done := 0
	for _, at := range calls.FindAllStringSubmatchIndex(a.value, -1) {
		isCall, hasLiteral, start, end := at[2] >= 0, at[4] >= 0, at[4]+1, at[5]-1
		if isCall && !hasLiteral {
			return e.errorf("document() must have one literal argument that names one of the step's files, as in document('codes.xml')")
		}
		if !isCall || start == end { // document('') is the stylesheet itself
			continue
		}
		name, err := link(a.value[start:end], nil)
		if err != nil {
			return e.errorf("document(): %w", err)
		}
		value.WriteString(a.value[done:start] + name)
		done = end
	}
	d.set(a, value.String()+a.value[done:])
	return nil
}
