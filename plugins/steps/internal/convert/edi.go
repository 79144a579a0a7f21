package convert

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/memory"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/segments"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/trailers"
	"github.com/fairlead-io/fairlead/sdk"
)

// ediExtensions are replaced like formatExtensions, but only in these conversions.
var ediExtensions = []string{".edi", ".x12", ".edifact", ".hl7"}

// ediStep converts X12, EDIFACT or HL7 to or from JSON or XML.
type ediStep struct {
	settings
	*trailers.Notices
}

// ediResult describes a finished conversion.
type ediResult struct {
	messages int64
	charset  *text.Charset // of the output
	// properties describe the input to a step that writes it back.
	properties map[string]string
	policy     trailers.Policy
}

// Process implements [sdk.Step].
func (s ediStep) Process(ctx context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	if s.From == "x12" || s.From == "edifact" { // these hold one segment; the others, one message
		return s.convertEDI(in, out)
	}
	return memory.Hold(ctx, in.Content.Size()*memory.TreeFactor, func() error { return s.convertEDI(in, out) })
}

func (s ediStep) convertEDI(in *sdk.StepInput, out *sdk.StepOutput) error {
	charset, err := formats.Charset(formats.Encoding(in, s.Encoding))
	if err != nil {
		return err
	}
	convert := s.readEDI
	extension, contentType := s.outputType(text.UTF8)
	if standard := standards[s.To]; standard != nil {
		convert = s.writeEDI
		extension = standard.Extension
		contentType = standard.ContentType
	}
	target := &lazyWriter{open: func() io.Writer { return out.Replace(contentType) }}
	result, err := convert(target, in, charset)
	if err != nil {
		return err
	}
	out.Count(sdk.RecordCounts{In: result.messages, Out: result.messages})
	if result.messages == 0 && s.OnEmpty != "drop" {
		return errors.New("the input has no messages; if that is expected, set on_empty: drop")
	}
	s.Add(in.ID, &result.policy)
	if result.messages == 0 {
		out.Drop("the input has no messages")
		return nil
	}
	out.SetFormat(sdk.Format{Type: s.To, Encoding: result.charset.Name()})
	for name, value := range result.properties {
		if value != in.Context[name] {
			out.Set(name, value)
		}
	}
	if in.Name != "" && !s.KeepName {
		out.Rename(withEDIExtension(in.Name, extension))
	}
	return nil
}

func withEDIExtension(name, extension string) string {
	if old := path.Ext(name); slices.Contains(ediExtensions, strings.ToLower(old)) {
		return strings.TrimSuffix(name, old) + extension
	}
	return withExtension(name, extension)
}

func (s settings) readEDI(target io.Writer, in *sdk.StepInput, charset *text.Charset) (ediResult, error) {
	if s.To == "json" && s.JSONStyle == "" && s.standard().HasSeveral(reopen(in), charset) {
		s.JSONStyle = "array"
	}
	result := ediResult{charset: text.UTF8, policy: trailers.Policy{Accept: s.AcceptWrongTrailers}}
	output := s.segmentOutput(target)
	e := segments.NewEncoder(s.standard(), s.segmentShape(), output)
	options := segments.ReadOptions{Charset: charset, Trailers: &result.policy}
	options.Converted = charset != nil && !charset.IsSingleByte() || in.Format.Encoding != "" && !in.Format.Assumed
	if err := s.standard().Read(reopen(in), options, e); err != nil || e.Messages == 0 {
		return result, err
	}
	result.messages = e.Messages
	result.properties = map[string]string{
		segments.CharsetsProperty:     s.sourceCharsets(in, charset, e.Charsets),
		segments.CompositesProperty:   e.Composites(),
		trailers.Property:             cmp.Or(result.policy.First, in.Context[trailers.Property]),
		itemcontext.UndeclaredRepeats: "",
	}
	if in.Request() != nil { // a later step can still pass on the request's repetitions
		delete(result.properties, itemcontext.UndeclaredRepeats)
	}
	if e.HasOtherRepeats && s.OtherRepeats == "" {
		result.properties[itemcontext.UndeclaredRepeats] = "true"
	}
	return result, output.Close()
}

func reopen(in *sdk.StepInput) io.Reader {
	return io.NewSectionReader(in.Content, 0, in.Content.Size())
}

func (s settings) sourceCharsets(in *sdk.StepInput, given *text.Charset, found segments.Charsets) string {
	if in.Format.Encoding == text.UTF8.Name() && !in.Format.Assumed {
		return "" // an earlier step may have converted the content, without changing its header
	}
	var start [4]byte
	n, _ := in.Content.ReadAt(start[:], 0) // the content has already been read once
	if detected, _ := text.Detect(start[:n]); detected != nil && (detected != text.UTF8 || given != nil) {
		given = detected
	}
	return found.Property(given)
}

func (s settings) segmentOutput(target io.Writer) segments.Output {
	switch {
	case s.JSONStyle == "array":
		return segments.NewJSON(target, segments.Frame{Start: "[\n", Between: ",\n", End: "\n]\n"})
	case s.JSONStyle == "lines":
		return segments.NewJSON(target, segments.Frame{Between: "\n", End: "\n"})
	case s.To == "json":
		return segments.NewJSON(target, segments.Frame{End: "\n"})
	}
	root := cmp.Or(s.Root, "messages")
	start := `<?xml version="1.0" encoding="UTF-8"?>` + "\n<" + root
	if s.Namespace != "" {
		namespace, _ := xmlscan.AppendEscaped(nil, s.Namespace) // Validate has checked it
		start += ` xmlns="` + string(namespace) + `"`
	}
	return segments.NewXML(target, segments.Frame{Start: start + ">\n", Between: "\n", End: "\n</" + root + ">\n"})
}

func (s settings) writeEDI(target io.Writer, in *sdk.StepInput, charset *text.Charset) (ediResult, error) {
	options, err := s.segmentOptions(in)
	if err != nil {
		return ediResult{}, err
	}
	w := segments.NewWriter(target, s.standard(), options)
	from := w.FromJSON
	if s.From == "xml" {
		from = w.FromXML
	}
	if err := from(reopen(in), charset); err != nil || w.Messages == 0 {
		return ediResult{}, err
	}
	return ediResult{messages: w.Messages, charset: w.Charset}, w.Close()
}

func (s settings) segmentOptions(in *sdk.StepInput) (o segments.Options, err error) {
	id, _ := uuid.Parse(in.ID) // a UUIDv7 with the time of receipt, so a retry writes the same bytes
	o.Properties = in.Context
	o.Order = s.SegmentOrder
	o.Now = time.Unix(id.Time().UnixTime()).UTC()
	for level, name := range s.standard().ControlNames() {
		property, ok := s.ControlNumbers[name]
		if !ok {
			continue
		}
		if o.Controls[level] = in.Context[property]; o.Controls[level] == "" {
			return o, fmt.Errorf("the message has no property %s for the control number %s; add the counter that sets it, or correct control_numbers", property, name)
		}
	}
	if o.Separators, err = s.standard().ParseSeparators(s.Separators); err != nil {
		return o, err
	}
	o.Charset, err = formats.Charset(s.OutputEncoding)
	return o, err
}
