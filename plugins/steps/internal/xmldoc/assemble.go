package xmldoc

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/internal/steps/messagetypes"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/sdk"
)

type assembleSettings struct {
	Types            string `json:"types,omitempty" jsonschema_description:"File that lists the accepted message types, with the fields that are filled from properties. It must be listed under the step's files. Default: accept every type."`
	Envelope         string `json:"envelope,omitempty" jsonschema_description:"XML of an envelope with an empty body, into which the document is put. Its type must be listed in types."`
	OutputEncoding   string `json:"output_encoding,omitempty" jsonschema_description:"Character set of the output. Default: the property xml.source_encoding, or UTF-8."`
	BOM              bool   `json:"bom,omitempty" jsonschema_description:"Start Unicode output with a byte order mark."`
	Declaration      bool   `json:"declaration" jsonschema:"default=true" jsonschema_description:"Whether the output has an XML declaration."`
	Instructions     string `json:"instructions,omitempty" jsonschema_description:"Processing instructions to add before the document."`
	DropInstructions bool   `json:"drop_instructions,omitempty" jsonschema_description:"Remove the processing instructions that the input has before its root element."`
	formats.Input
}

// Assemble returns the assemble step.
func Assemble() sdk.StepType {
	return sdk.NewStep(sdk.StepInfo{
		Name:    "assemble",
		Summary: "Writes XML with a chosen encoding, declaration and envelope, and fills empty fields from properties.",
		Context: []string{typeProperty},
	}, func(_ context.Context, s assembleSettings, env sdk.StepEnv) (sdk.Step, error) {
		return s.compile(env.Files)
	})
}

// ValidateFiles checks the settings and compiles the types.
func (s assembleSettings) ValidateFiles(files map[string][]byte) error {
	_, err := s.compile(files)
	return err
}

func (s assembleSettings) compile(files map[string][]byte) (*assembler, error) {
	if err := s.CheckEncoding(); err != nil {
		return nil, err
	}
	if _, err := text.Lookup(s.OutputEncoding); err != nil {
		return nil, sdk.PropertyErrorf("output_encoding", "%v", err)
	}
	// The leading declaration makes a second one an error.
	prolog, err := xmlscan.New(strings.NewReader(`<?xml version="1.0"?>` + s.Instructions + "<a/>"))
	if err != nil || finish(prolog) != nil {
		return nil, sdk.PropertyErrorf("instructions", `must be processing instructions, such as <?xml-stylesheet href="a.xsl"?>`)
	}
	types, err := loadCatalog(s.Types, files)
	if err != nil {
		return nil, err
	}
	a := &assembler{s, types}
	if err := a.wrap(io.Discard, nil, func() error { return nil }); err != nil {
		return nil, sdk.PropertyErrorf("envelope", "%v", err)
	}
	return a, nil
}

type assembler struct {
	assembleSettings
	catalog
}

func (a *assembler) Process(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	charset, err := text.Lookup(cmp.Or(a.OutputEncoding, in.Context[messagetypes.SourceEncoding]))
	if err != nil {
		return err
	}
	s, err := a.ScanXML(in, nil)
	if err != nil {
		return err
	}
	root, instructions, err := readProlog(s)
	if err != nil {
		return err
	}
	kind, err := a.lookup(root.Name)
	if err != nil {
		return err
	}
	if a.DropInstructions {
		instructions = nil
	}
	declared := strings.ToLower(charset.DeclaredName(a.BOM))
	out.Set(typeProperty, root.Name.MessageType())
	out.SetFormat(sdk.Format{Type: "xml", Encoding: charset.Name()})
	w := text.NewWriter(out.Replace(contentType(in.ContentType, declared)), charset, a.BOM)
	if a.Declaration {
		_, _ = fmt.Fprintf(w, `<?xml version="1.0" encoding="%s"?>`, declared) // Close reports errors
	}
	err = a.wrap(w, in.Context, func() error {
		_, _ = w.Write(append(instructions, a.Instructions...))
		return walk(s, root, (&filler{w: w, fields: fieldsOf(kind), properties: in.Context}).write)
	})
	if err != nil {
		return err
	}
	return cmp.Or(finish(s), w.Close())
}

// wrap writes the envelope, if there is one, and calls document inside its body.
func (a *assembler) wrap(w io.Writer, properties map[string]string, document func() error) error {
	if a.Envelope == "" {
		return document()
	}
	s, err := xmlscan.NewWithCharset(strings.NewReader(a.Envelope), text.UTF8)
	if err != nil {
		return err
	}
	root, _, err := readProlog(s)
	if err != nil {
		return err
	}
	kind := a.types[root.Name.MessageType()]
	if kind.Body == nil {
		return fmt.Errorf("its type %s must be listed in types, with a body", root.Name.MessageType())
	}
	f, body, bodies := &filler{w: w, fields: fieldsOf(kind), properties: properties}, newCursor(kind.Body), 0
	err = walk(s, root, func(t *xmlscan.Token) error {
		if err := f.write(t); err != nil || !body.advance(t) {
			return err
		}
		if bodies++; isSelfClosed(t.Raw) || s.Namespace("") != "" {
			return errors.New("its body must have an end tag and no default namespace, as in <e:Body></e:Body>")
		}
		return document()
	})
	if err == nil && bodies != 1 {
		return fmt.Errorf("must have one body element, but has %d", bodies)
	}
	return cmp.Or(err, finish(s))
}
