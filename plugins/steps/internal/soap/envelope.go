package soap

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/sdk"
)

const (
	// maxText limits the values that become properties, in bytes.
	maxText = 1024
	// maxMandatory limits the headers that are marked mustUnderstand.
	maxMandatory = 100
)

// envelope summarizes a well-formed envelope.
type envelope struct {
	version version
	// action is the value of the WS-Addressing header.
	action string
	// mandatory names the headers that this receiver must understand.
	mandatory []string
	// entries counts the elements in Body. messageType and unused describe the last one.
	entries     int
	messageType string
	// unused has the declaration of the envelope's own prefix, unless the entry mentions it.
	unused []xmlscan.Binding
	fault  *fault
}

type fault struct{ code, reason string }

func (p unwrapper) readEnvelope(in *sdk.StepInput) (*envelope, error) {
	s, root, err := p.scan(in)
	if err != nil {
		return nil, err
	}
	e := &envelope{version: versionOf(root.Name, "Envelope")}
	if e.version == "" {
		return nil, fmt.Errorf("the root element is %s, not a SOAP 1.1 or 1.2 Envelope", root.Name.MessageType())
	}
	if prefix := string(root.Name.Prefix); prefix != "" {
		e.unused = []xmlscan.Binding{{Prefix: prefix, URI: root.Name.Space}}
	}
	hasBody := false
	err = eachChild(s, func(t *xmlscan.Token) error {
		switch {
		case versionOf(t.Name, "Header") == e.version:
			return eachChild(s, func(t *xmlscan.Token) error { return e.readHeader(s, t) })
		case versionOf(t.Name, "Body") == e.version && !hasBody:
			hasBody = true
			return eachChild(s, func(t *xmlscan.Token) error { return e.readEntry(s, t) })
		}
		return sdk.At(s.Position(), fmt.Errorf("unexpected element %s; an envelope may have only a Header and one Body", t.Name.MessageType()))
	})
	if err != nil {
		return nil, err
	}
	if !hasBody {
		return nil, errors.New("the SOAP envelope has no Body")
	}
	return e, finish(s)
}

// ownRoles are the actors and roles that address a header to the final receiver.
var ownRoles = []string{
	"",
	"http://schemas.xmlsoap.org/soap/actor/next",
	"http://www.w3.org/2003/05/soap-envelope/role/next",
	"http://www.w3.org/2003/05/soap-envelope/role/ultimateReceiver",
}

func (e *envelope) readHeader(s *xmlscan.Scanner, t *xmlscan.Token) error {
	space := namespaces[e.version]
	name := t.Name.MessageType()
	role := cmp.Or(attribute(t, space, "actor"), attribute(t, space, "role"))
	marked := slices.Contains([]string{"1", "true"}, attribute(t, space, "mustUnderstand"))
	if marked && slices.Contains(ownRoles, role) {
		e.mandatory = append(e.mandatory, name)
	}
	if len(e.mandatory) > maxMandatory {
		return fmt.Errorf("the envelope exceeds the limit of %d mustUnderstand headers", maxMandatory)
	}
	if name != "http://www.w3.org/2005/08/addressing#Action" {
		return skip(s)
	}
	var err error
	e.action, err = readText(s)
	return err
}

func (e *envelope) readEntry(s *xmlscan.Scanner, t *xmlscan.Token) error {
	e.entries++
	e.messageType = t.Name.MessageType()
	if versionOf(t.Name, "Fault") != "" || e.messageType == "Fault" {
		e.unused = nil
		f, err := readFault(s)
		// Some servers omit the namespace, but a result may be named Fault too.
		if e.messageType != "Fault" || f != (fault{}) {
			e.fault = &f
		}
		return err
	}
	notePrefix := func(t *xmlscan.Token) error {
		e.unused = slices.DeleteFunc(e.unused, func(b xmlscan.Binding) bool { return mentions(t.Raw, b.Prefix) })
		return nil
	}
	return cmp.Or(notePrefix(t), walk(s, notePrefix))
}

// mentions reports whether XML may use a prefix, in a name or a value.
func mentions(raw []byte, prefix string) bool {
	for {
		before, after, found := bytes.Cut(raw, []byte(prefix+":"))
		previous, _ := utf8.DecodeLastRune(before)
		if !found || !unicode.IsLetter(previous) {
			return found
		}
		raw = after
	}
}

// readFault reads a fault of either version. The code loses its prefix, which the sender chooses.
func readFault(s *xmlscan.Scanner) (f fault, _ error) {
	fields := map[string]*string{"faultcode": &f.code, "faultstring": &f.reason, "Code/Value": &f.code, "Reason/Text": &f.reason}
	childDepth := s.Depth() + 1
	child := ""
	err := walk(s, func(t *xmlscan.Token) (err error) {
		if t.Kind != xmlscan.Start || s.Depth() > childDepth+1 {
			return nil
		}
		path := child + "/" + string(t.Name.Local)
		if s.Depth() == childDepth {
			child = string(t.Name.Local)
			path = child
		}
		if field := fields[path]; field != nil && *field == "" {
			*field, err = readText(s)
		}
		return err
	})
	f.code = f.code[strings.LastIndexByte(f.code, ':')+1:]
	return f, err
}

// readText consumes the open element, and returns the start of its text.
func readText(s *xmlscan.Scanner) (string, error) {
	var text []byte
	err := walk(s, func(t *xmlscan.Token) error {
		if t.Kind == xmlscan.Text && len(text) < maxText {
			text = t.AppendText(text)
		}
		return nil
	})
	text = bytes.TrimSpace(text[:min(len(text), maxText)])
	return strings.ToValidUTF8(string(text), ""), err
}
