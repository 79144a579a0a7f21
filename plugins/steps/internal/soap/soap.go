// Package soap provides the step that adds and removes SOAP 1.1 and 1.2 envelopes.
//
// The step handles only content. The http adapter writes the HTTP headers of a call, and decides
// whether a fault means that the message was refused.
package soap

import (
	"bytes"
	"context"
	"errors"
	"io"
	"mime"
	"slices"
	"strings"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	versionProperty = "soap.version"
	actionProperty  = "soap.action"
	codeProperty    = "soap.fault_code"
	reasonProperty  = "soap.fault_reason"
	typeProperty    = "xml.message_type"
	statusProperty  = "http.status"

	declaration = `<?xml version="1.0" encoding="utf-8"?>`
)

// Step returns the soap step.
func Step() sdk.StepType {
	info := sdk.StepInfo{
		Name:    "soap",
		Summary: "Adds or removes a SOAP envelope, or writes a SOAP fault.",
		Context: []string{versionProperty, actionProperty, codeProperty, reasonProperty, typeProperty, statusProperty},
		Pure:    true,
	}
	return sdk.NewStep(info, func(_ context.Context, s settings, _ sdk.StepEnv) (sdk.Step, error) { return s.compile() })
}

type settings struct {
	Action     string   `json:"action" jsonschema:"required,enum=wrap,enum=unwrap,enum=reply,enum=fault" jsonschema_description:"wrap puts a request into an envelope, and unwrap takes a request or response out of one. reply and fault answer a caller."`
	Version    version  `json:"version,omitempty" jsonschema_description:"SOAP version. wrap requires it, and it must match the port's soap. Default: unwrap accepts both, and reply and fault use the caller's."`
	Headers    string   `json:"headers,omitempty" jsonschema_description:"XML of the header elements to add. It may contain placeholders such as {{custom.tenant}}, whose values are escaped. The prefix soap is predefined."`
	Understood []string `json:"understood,omitempty" jsonschema_description:"Headers that unwrap may remove although they are marked mustUnderstand, as NAME or NAMESPACE#NAME. Any other such header fails the message."`
	AllowEmpty bool     `json:"allow_empty,omitempty" jsonschema_description:"Convert between an empty Body and an empty message, instead of failing."`
	AllowFault bool     `json:"allow_fault,omitempty" jsonschema_description:"Make unwrap pass on the Fault element and set soap.fault_code and soap.fault_reason, instead of failing."`
	Code       string   `json:"code,omitempty" jsonschema:"enum=sender,enum=receiver" jsonschema_description:"Party that caused a fault. SOAP 1.1 calls them Client and Server. Default: sender."`
	Reason     string   `json:"reason,omitempty" jsonschema_description:"Text of a fault. It may contain placeholders."`
	Detail     bool     `json:"detail,omitempty" jsonschema_description:"Use the message, which must be XML, as the detail of a fault."`
	formats.Input
}

// Validate implements [sdk.Properties].
func (s settings) Validate() error {
	var errs []error
	onlyFor := func(property string, set bool, actions ...string) {
		if set && !slices.Contains(actions, s.Action) {
			errs = append(errs, sdk.PropertyErrorf(property, "requires action %s", strings.Join(actions, " or ")))
		}
	}
	onlyFor("headers", s.Headers != "", "wrap", "reply", "fault")
	onlyFor("understood", len(s.Understood) > 0, "unwrap")
	onlyFor("allow_empty", s.AllowEmpty, "wrap", "unwrap", "reply")
	onlyFor("allow_fault", s.AllowFault, "unwrap")
	onlyFor("code", s.Code != "", "fault")
	onlyFor("reason", s.Reason != "", "fault")
	onlyFor("detail", s.Detail, "fault")
	if s.Action == "wrap" && s.Version == "" {
		errs = append(errs, sdk.PropertyErrorf("version", "is required with action wrap; set it to the port's soap version, 1.1 or 1.2"))
	}
	if s.Action == "fault" && s.Reason == "" {
		errs = append(errs, sdk.PropertyErrorf("reason", "is required with action fault"))
	}
	_, err := s.compile()
	return errors.Join(append(errs, err, s.CheckEncoding())...)
}

func (s settings) compile() (sdk.Step, error) {
	if s.Action == "unwrap" {
		return unwrapper{s}, nil
	}
	return newWrapper(s)
}

// version is "1.1", "1.2", or "" if it is unknown.
type version string

const (
	soap11 version = "1.1"
	soap12 version = "1.2"
)

var namespaces = map[version]string{
	soap11: "http://schemas.xmlsoap.org/soap/envelope/",
	soap12: "http://www.w3.org/2003/05/soap-envelope",
}

var mediaTypes = map[version]string{soap11: "text/xml", soap12: "application/soap+xml"}

// UnmarshalJSON also accepts a number, which is how YAML reads an unquoted 1.1.
func (v *version) UnmarshalJSON(data []byte) error {
	*v = version(bytes.Trim(data, `"`))
	if namespaces[*v] == "" {
		return errors.New("must be 1.1 or 1.2")
	}
	return nil
}

// JSONSchema allows the versions as strings and as numbers.
func (version) JSONSchema() *jsonschema.Schema {
	return &jsonschema.Schema{Enum: []any{"1.1", "1.2", 1.1, 1.2}}
}

// versionOf returns the version of a SOAP element with the given local name, or "" for any other.
func versionOf(name xmlscan.Name, local string) version {
	for v, space := range namespaces {
		if name.Space == space && string(name.Local) == local {
			return v
		}
	}
	return ""
}

// scan starts a pass over the input, and returns the root's start tag. As in the http adapter, the
// content type's charset applies unless the document declares its encoding.
func (s settings) scan(in *sdk.StepInput) (*xmlscan.Scanner, *xmlscan.Token, error) {
	_, parameters, _ := mime.ParseMediaType(in.ContentType) // an invalid type has no charset
	scanner, err := s.ScanXML(in, text.LookupLabel(parameters["charset"]))
	if err != nil {
		return nil, nil, err
	}
	root, err := nextChild(scanner)
	return scanner, root, err
}

// nextChild returns the start tag of the open element's next child, or nil at its end.
func nextChild(s *xmlscan.Scanner) (*xmlscan.Token, error) {
	for {
		t, err := s.Next()
		switch {
		case err != nil:
			return nil, err
		case t.Kind == xmlscan.Start:
			return t, nil
		case t.Kind == xmlscan.End:
			return nil, nil
		case t.Kind == xmlscan.Text && len(bytes.TrimSpace(t.AppendText(nil))) > 0:
			return nil, sdk.At(s.Position(), errors.New("found text where SOAP allows only elements"))
		}
	}
}

// eachChild calls read for each child of the open element. read must consume the whole child.
func eachChild(s *xmlscan.Scanner, read func(*xmlscan.Token) error) error {
	for {
		t, err := nextChild(s)
		if t == nil {
			return err
		}
		if err := read(t); err != nil {
			return err
		}
	}
}

// walk visits the remaining tokens of the open element, including its end tag.
func walk(s *xmlscan.Scanner, visit func(*xmlscan.Token) error) error {
	for depth := s.Depth(); s.Depth() >= depth; {
		t, err := s.Next()
		if err != nil {
			return err
		}
		if err := visit(t); err != nil {
			return err
		}
	}
	return nil
}

func skip(s *xmlscan.Scanner) error { return walk(s, func(*xmlscan.Token) error { return nil }) }

// finish checks the rest of a document.
func finish(s *xmlscan.Scanner) error {
	for {
		if _, err := s.Next(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

func attribute(t *xmlscan.Token, space, name string) string {
	for _, a := range t.Attrs {
		if a.Name.Space == space && string(a.Name.Local) == name {
			return strings.TrimSpace(string(a.AppendValue(nil)))
		}
	}
	return ""
}
