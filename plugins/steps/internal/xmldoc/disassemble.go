package xmldoc

import (
	"cmp"
	"context"
	"errors"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/internal/steps/messagetypes"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/sdk"
)

type disassembleSettings struct {
	Types        string `json:"types,omitempty" jsonschema_description:"File that lists the accepted message types, with their properties and envelope bodies. It must be listed under the step's files. Default: accept every type."`
	AllowUnknown bool   `json:"allow_unknown,omitempty" jsonschema_description:"Pass empty messages, and XML of an unlisted type, instead of failing them."`
	BOM          bool   `json:"bom,omitempty" jsonschema_description:"Start each document with a byte order mark."`
	KeepName     bool   `json:"keep_name,omitempty" jsonschema_description:"Give each part the envelope's file name, without a number."`
	formats.Input
}

// Disassemble returns the disassemble step.
func Disassemble() sdk.StepType {
	return sdk.NewStep(sdk.StepInfo{
		Name:    "disassemble",
		Summary: "Accepts XML of listed message types, unpacks envelopes, and sets each type's properties.",
		Context: []string{"custom.", typeProperty, messagetypes.SourceEncoding},
	}, func(_ context.Context, s disassembleSettings, env sdk.StepEnv) (sdk.Step, error) {
		types, err := loadCatalog(s.Types, env.Files)
		return &disassembler{s, types}, err
	})
}

// ValidateFiles compiles the types.
func (s disassembleSettings) ValidateFiles(files map[string][]byte) error {
	_, err := loadCatalog(s.Types, files)
	return errors.Join(err, s.CheckEncoding())
}

type disassembler struct {
	disassembleSettings
	catalog
}

func (d *disassembler) Process(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	if in.Content.Size() == 0 && d.AllowUnknown {
		return nil
	}
	s, err := d.ScanXML(in, nil)
	if err != nil {
		return err
	}
	root, instructions, err := readProlog(s)
	if err != nil {
		return err
	}
	out.Set(typeProperty, root.Name.MessageType())
	kind, err := d.lookup(root.Name)
	if err != nil && d.tolerates(kind) {
		return finish(s)
	} else if err != nil {
		return err
	}
	if err := setSourceEncoding(in, out); err != nil {
		return err
	}
	out.SetFormat(formats.UTF8("xml"))
	if kind.Body != nil {
		return d.unpack(in, out, s, root, kind)
	}
	w, values := text.NewWriter(out.Replace(contentType(in.ContentType, "utf-8")), text.UTF8, d.BOM), fieldsOf(kind)
	_, _ = w.Write(instructions) // Close reports errors
	err = walk(s, root, func(t *xmlscan.Token) error {
		_, err := w.Write(t.Raw)
		return cmp.Or(err, values.read(t))
	})
	if err != nil {
		return err
	}
	properties := map[string]string{}
	values.promote(properties, in.Context)
	for name, value := range properties {
		out.Set(name, value)
	}
	return cmp.Or(finish(s), w.Close())
}

func setSourceEncoding(in *sdk.StepInput, out *sdk.StepOutput) error {
	head := make([]byte, 1024)
	n, err := in.Content.ReadAt(head, 0)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if unicode, _ := text.Detect(head[:n]); unicode != nil {
		return nil
	}
	if c, _ := text.XMLCharset(head[:n]); c != nil && !c.IsUnicode() {
		out.Set(messagetypes.SourceEncoding, c.Name())
	}
	return nil
}

// tolerates reports whether a document may pass although the lookup of its type failed.
func (d *disassembler) tolerates(t messagetypes.Type) bool { return d.AllowUnknown && t.Refuse == "" }
