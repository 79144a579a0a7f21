package convert

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/flatfile"
	"github.com/fairlead-io/fairlead/sdk"
)

// checkFlat refuses the settings that a layout replaces.
func (s settings) checkFlat(p *problems) {
	p.addIf(s.uses("flat") != (s.Layout != ""), "layout", "is required for the format flat, and applies only to it")
	if !s.uses("flat") {
		return
	}
	const replaced = "does not apply to the format flat, which is described by its layout"
	p.addIf(!s.uses("json") && !s.uses("xml"), "to", "the format flat converts only to and from JSON or XML")
	p.addIf(len(s.Fields) > 0, "fields", replaced)
	p.addIf(s.OtherFields != "", "other_fields", replaced)
	p.addIf(s.DecimalSeparator == "comma", "decimal_separator", replaced)
	p.addIf(!s.HasHeader(), "header", replaced)
	p.addIf(s.Path != "", "path", replaced)
	p.addIf(s.JSONStyle != "", "json_style", replaced)
	p.addIf(s.Root != "", "root", replaced)
	p.addIf(s.Namespace != "", "namespace", replaced)
	p.addIf(len(s.IgnoreElements) > 0, "ignore_elements", replaced)
	p.addIf(s.OnEmpty != "" && s.To == "flat", "on_empty", replaced)
}

// ValidateFiles compiles the layout or the schemas.
func (s settings) ValidateFiles(files map[string][]byte) error {
	if !s.uses("flat") {
		return s.checkSchemas(files)
	}
	_, err := s.newFlatStep(files)
	return err
}

// flatStep converts between a file with a layout and JSON or XML.
type flatStep struct {
	settings
	layout  *flatfile.Layout
	charset *text.Charset // of the output
}

func (s settings) newFlatStep(files map[string][]byte) (sdk.Step, error) {
	layout, err := flatfile.Load(s.Layout, files)
	if err == nil && s.From == "flat" {
		err = layout.CheckReadable()
	}
	if err != nil {
		return nil, err
	}
	if layout, err = layout.Part(s.Record); err != nil {
		return nil, sdk.PropertyErrorf("record", "%v", err)
	}
	charset, err := text.Lookup(s.OutputEncoding)
	return &flatStep{s, layout, charset}, err
}

func (f *flatStep) Process(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	input, err := flatfile.NewInput(in, f.Encoding)
	if err != nil {
		return err
	}
	layout, err := f.layout.For(in.Format)
	if err != nil {
		return err
	}
	if f.From == "flat" && f.OnEmpty != "keep" && input.Blank() {
		if f.OnEmpty != "drop" {
			return errors.New("the input has no records; if that is expected, set on_empty: drop")
		}
		out.Drop(errDropped.Error())
		return nil
	}
	extension, contentType := f.outputType(f.charset)
	if in.Name != "" && !f.KeepName {
		out.Rename(withExtension(in.Name, extension))
	}
	format := sdk.Format{Type: f.To, Encoding: f.charset.Name()}
	if f.To == "flat" {
		format.Type = layout.FormatType()
	} else if err := layout.SetSourceEncoding(in, out, f.Encoding); err != nil {
		return err
	}
	out.SetFormat(format)
	input.Blanks = f.blanksOf(in)
	counts, err := f.convertWith(layout, out.Replace(contentType), input)
	input.Blanks.Save(in, out)
	out.Count(counts)
	return err
}

func (f *flatStep) convertWith(layout *flatfile.Layout, target io.Writer, input flatfile.Input) (sdk.RecordCounts, error) {
	output := flatfile.Output{Target: target, Charset: f.charset, BOM: f.BOM, CRLF: f.LineEndings == "crlf"}
	switch f.From {
	case "json":
		return layout.FromJSON(output, input)
	case "xml":
		return layout.FromXML(output, input)
	}
	w, ending, convert := text.NewWriter(target, f.charset, f.BOM), f.lineEnding(), layout.ToJSON
	if f.charset.IsEBCDIC() {
		ending = "" // XML parsers disagree on EBCDIC's line endings
	}
	if f.To == "xml" {
		convert = layout.ToXML
		_, _ = fmt.Fprintf(w, `<?xml version="1.0" encoding="%s"?>%s`, f.charset.DeclaredName(f.BOM), ending) // Close reports errors
	}
	counts, err := convert(w, input)
	if err != nil {
		return counts, err
	}
	_, _ = io.WriteString(w, ending)
	return counts, w.Close()
}
