package bindings

import (
	"encoding/xml"
	"errors"
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
)

// BizTalk masks only its password fields in an export. These patterns find passwords elsewhere.
var (
	passwordCommand = regexp.MustCompile(`(?i)^(quote\s+|site\s+)?(pass|acct|pswd|cpwd)\s`)
	authorization   = regexp.MustCompile(`(?i)^(bearer|basic|token|apikey|sharedaccesssignature) +\S`)
	databaseKey     = regexp.MustCompile(`(?i)(^|[;"'>])\s*(data source|server|provider|dsn|initial catalog|database)=[^"']`)
	// The value ends with its setting or its string, which may be in an XML attribute.
	databasePassword = regexp.MustCompile(`(?i)((?:;\s*|["'>])(?:password|pwd)=)(?:\{[^}"<\n]*\}|'[^'"<\n]*'|(?:&(?:amp|lt|gt);|&[^q;"'<\n]|[^;"'<&\r\n])+)`)
)

// withoutPasswords removes the passwords from a stylesheet's connection strings, such as those of
// Database Lookup functoids.
func withoutPasswords(xslt []byte) []byte {
	if !databaseKey.Match(xslt) {
		return xslt
	}
	return databasePassword.ReplaceAll(xslt, []byte("${1}REMOVED"))
}

// shownValue returns the value of a setting or a property for use in a note.
func shownValue(name, value string) string {
	switch {
	case value != "" && credential.IsName(strings.ToLower(name)):
		return "(a secret)"
	case strings.HasPrefix(value, "<"): // any element or attribute can hold a password
		return "XML"
	}
	return credential.Declared().Text(value)
}

// withoutEntity removes the text after an unescaped & from an error, because it is often part of a password.
func withoutEntity(err error) error {
	var syntax *xml.SyntaxError
	if errors.As(err, &syntax) && strings.HasPrefix(syntax.Msg, "invalid character entity") {
		return &xml.SyntaxError{Line: syntax.Line, Msg: "invalid character entity; escape & as &amp;, once for each level of nested XML"}
	}
	return err
}
