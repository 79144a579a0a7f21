// Package split provides the step that turns each record of a message into a message of its own.
package split

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/internal/steps/messagetypes"
	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/archive"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/csvfile"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/edi"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/flatfile"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/hl7file"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/trailers"
	"github.com/fairlead-io/fairlead/sdk"
)

// The aliases let settings embed both types.
type (
	csvSettings     = csvfile.Settings
	archiveSettings = archive.Settings
)

type settings struct {
	Format              string            `json:"format" jsonschema:"required,enum=xml,enum=json,enum=csv,enum=lines,enum=flat,enum=x12,enum=edifact,enum=hl7,enum=zip,enum=tar" jsonschema_description:"Format of the message."`
	Path                string            `json:"path,omitempty" jsonschema_description:"For XML: the elements that become parts, such as /Orders/Order. Default: the root's children. For JSON: the array whose items become parts, such as data.orders. Default: the whole document. For flat: the record or group that becomes a part."`
	Namespaces          map[string]string `json:"namespaces,omitempty" jsonschema_description:"For XML: namespace URIs, by the prefix that path uses."`
	Size                int               `json:"size" jsonschema:"minimum=1,default=1" jsonschema_description:"For CSV and lines: maximum number of records in each part."`
	RepeatHeader        bool              `json:"repeat_header" jsonschema:"default=true" jsonschema_description:"For CSV: whether each part starts with the header. If false, the header is not forwarded."`
	OnEmpty             string            `json:"on_empty" jsonschema:"enum=fail,enum=drop,default=fail" jsonschema_description:"Whether a message without records fails, or is dropped with a reason in its history."`
	IgnoreElements      []string          `json:"ignore_elements,omitempty" jsonschema_description:"For XML and JSON: elements or keys outside path to discard, such as Header, or * for all. Without it, only plain values such as a batch number are discarded, and other content fails the message. For flat: records outside path to discard."`
	Acknowledge         bool              `json:"acknowledge,omitempty" jsonschema_description:"For X12 and EDIFACT: add a part with a 997 or CONTRL for each interchange. Route it by the property edi.acknowledgment. Negative acknowledgments require on_bad_part: fail_part."`
	ControlNumbers      string            `json:"control_numbers" jsonschema:"enum=derived,enum=received,default=derived" jsonschema_description:"With acknowledge: whether an acknowledgment's own control numbers are derived from the message ID, or repeat the received ones."`
	AcceptWrongTrailers bool              `json:"accept_wrong_trailers,omitempty" jsonschema_description:"For X12, EDIFACT and HL7: accept wrong counts and control numbers in trailers, with a warning. Parts get correct trailers. A missing trailer still fails."`
	KeepName            bool              `json:"keep_name,omitempty" jsonschema_description:"Give each part the message's file name, without a number. Not for archives."`
	csvSettings
	archiveSettings
	flatSettings
}

// Step returns the split step.
func Step() sdk.StepType {
	return sdk.NewStep(sdk.StepInfo{
		Name:    "split",
		Summary: "Splits XML, JSON, CSV, lines, flat files, EDI interchanges, HL7 files or archives into one message per record.",
		Context: slices.Concat([]string{"custom.", "xml.message_type", messagetypes.SourceEncoding, edi.AckProperty, trailers.Property, flatfile.BlanksProperty}, edi.X12.PropertyNames(), edi.EDIFACT.PropertyNames(), hl7file.PropertyNames(), archive.Properties),
		Splits:  true,
	}, openStep)
}

func openStep(_ context.Context, s settings, env sdk.StepEnv) (sdk.Step, error) {
	p, err := newStep(s)
	if err == nil {
		p.Notices = &trailers.Notices{Log: env.Log}
		p.flat, err = s.newFlatSplitter(env.Files)
	}
	return p, err
}

// Validate checks the settings.
func (s settings) Validate() error {
	err := formats.Check(s.Format, []string{"xml", "json", "csv", "lines", "flat", "x12", "edifact", "hl7", "zip", "tar"}, s.csvSettings,
		formats.Only("path", s.Path != "", "xml", "json", "flat"),
		formats.Only("layout", s.Layout != "", "flat"),
		formats.Only("properties", len(s.Properties) > 0, "flat"),
		formats.Only("namespaces", len(s.Namespaces) > 0, "xml"),
		formats.Only("ignore_elements", len(s.IgnoreElements) > 0, "xml", "json", "flat"),
		formats.Only("size", s.Size != 1, "csv", "lines"),
		formats.Only("repeat_header", !s.RepeatHeader, "csv"),
		formats.Only("acknowledge", s.Acknowledge, "x12", "edifact"),
		formats.Only("accept_wrong_trailers", s.AcceptWrongTrailers, "x12", "edifact", "hl7"),
		formats.Only("keep_name", s.KeepName, "xml", "json", "csv", "lines", "flat", "x12", "edifact", "hl7"),
		formats.Only("pattern", s.Pattern != "", "zip", "tar"))
	if err == nil && s.ControlNumbers == "received" && !s.Acknowledge {
		err = sdk.PropertyErrorf("control_numbers", "has no effect without acknowledge: true")
	}
	if err == nil {
		_, err = newStep(s)
	}
	return errors.Join(err, s.archiveSettings.Validate())
}

type step struct {
	settings
	*trailers.Notices
	policy   trailers.Policy // for the current message
	charset  *text.Charset
	xmlPath  xmlscan.Path
	ignored  formats.IgnoredElements
	jsonPath jsonscan.Path
	flat     *flatfile.Splitter
}

func newStep(s settings) (_ *step, err error) {
	p := &step{settings: s}
	switch {
	case s.Format == "flat":
		return p, nil // its paths refer to the layout
	case s.Format == "json":
		p.jsonPath, err = jsonscan.ParsePath(s.Path)
	case s.Format == "xml" && s.Path == "":
		p.xmlPath = make(xmlscan.Path, 2) // /*/*
	case s.Format == "xml":
		p.xmlPath, err = xmlscan.ParsePath(s.Path, s.Namespaces)
	}
	if err != nil {
		return nil, &sdk.PropertyError{Property: "path", Problem: err.Error()}
	}
	if s.Format == "xml" {
		p.ignored, err = formats.ParseIgnoredElements(s.IgnoreElements, s.Namespaces)
	}
	return p, err
}

// noRecords is the error for a valid input without records.
type noRecords string

func (e noRecords) Error() string { return string(e) }

// forInput returns a copy of the step with the settings for one message.
func (p *step) forInput(in *sdk.StepInput) (_ *step, err error) {
	own := *p
	own.policy = trailers.Policy{Accept: p.AcceptWrongTrailers}
	own.csvSettings = formats.Resolve(in, p.Format, p.csvSettings)
	own.charset, err = formats.Charset(own.Encoding)
	return &own, err
}

func (p *step) Process(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	flatfile.ClearBlanks(in, out)
	p, err := p.forInput(in)
	if err != nil {
		return err
	}
	out.Count(sdk.RecordCounts{}) // even if there are none
	var empty noRecords
	switch err := p.split(in, out); {
	case err == nil:
		p.Add(in.ID, &p.policy)
		return nil
	case !errors.As(err, &empty):
		return err
	case p.OnEmpty != "drop":
		return fmt.Errorf("%w; if that is expected, set on_empty: drop", err)
	}
	p.Add(in.ID, &p.policy)
	out.Drop(string(empty))
	return nil
}

func (p *step) split(in *sdk.StepInput, out *sdk.StepOutput) error {
	if in.Content.Size() == 0 {
		return noRecords("the message is empty")
	}
	if p.Format == "zip" || p.Format == "tar" {
		return p.splitArchive(in, out)
	}
	if p.Format == "flat" {
		return p.splitFlat(in, out)
	}
	w := newParts(out)
	if p.KeepName {
		w.name = in.Name
	}
	switch p.Format {
	case "xml":
		return w.finish(p.splitXML(in, w))
	case "json":
		return w.finish(p.splitJSON(in, w))
	case "csv":
		return w.finish(p.splitCSV(in, w))
	case "lines":
		return w.finish(p.splitLines(in, w))
	case "hl7":
		return w.finish(p.splitHL7(in, w))
	case "x12":
		return w.finish(p.splitEDI(in, w, edi.X12))
	}
	return w.finish(p.splitEDI(in, w, edi.EDIFACT))
}

func (p *step) splitArchive(in *sdk.StepInput, out *sdk.StepOutput) error {
	a, err := archive.Open(in.Content, p.Format, p.archiveSettings)
	if err != nil {
		return err
	}
	out.Count(sdk.RecordCounts{In: int64(len(a.Files) + a.Skipped), Out: int64(len(a.Files)), Skipped: int64(a.Skipped)})
	if len(a.Files) == 0 {
		return noRecords("the archive contains no files")
	}
	return a.WriteParts(out)
}
