package formats

import (
	"cmp"
	"io"
	"slices"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/csvfile"
	"github.com/fairlead-io/fairlead/sdk"
)

// Encoding returns the name of the character set in which a step must read its input, given the
// step's own setting. It returns "" if the content has to determine that. See also [Charset].
func Encoding(in *sdk.StepInput, setting string) string {
	switch known := in.Format.Encoding; {
	case isUTF8(setting) && !isWrittenEDI(in.Format), isUTF8(known): // decoding fails if this is wrong
		return text.UTF8.Name()
	case known != "" && !in.Format.Assumed:
		return known + text.UncheckedSuffix
	}
	return cmp.Or(setting, in.Format.Encoding)
}

// isWrittenEDI reports whether an earlier step has written X12, EDIFACT or HL7. That step chooses the
// character set for each message, so no setting can name it.
func isWrittenEDI(f sdk.Format) bool {
	return slices.Contains([]string{"x12", "edifact", "hl7"}, f.Type) && f.Encoding != "" && !f.Assumed
}

func isUTF8(name string) bool {
	if name == "" || name == text.UTF8.Name() {
		return name != ""
	}
	c, _ := text.Lookup(name)
	return c == text.UTF8
}

// PreservesBytes reports whether a step reads and writes the same legacy character set. That is a way
// to pass on bytes in any encoding, so the step must not check its setting.
func PreservesBytes(in *sdk.StepInput, from string, to *text.Charset) bool {
	c, err := text.Lookup(from)
	return err == nil && !to.IsUnicode() && c.Name() == to.Name() && in.Format.Encoding == ""
}

// Input holds the encoding setting of a step that reads only XML.
type Input struct {
	Encoding string `json:"encoding,omitempty" jsonschema_description:"Character set of the input, such as windows-1252. It does not apply to content that has a byte order mark or was converted by an earlier step. Default: the encoding in the XML declaration, or UTF-8."`
}

// CheckEncoding validates the setting.
func (i Input) CheckEncoding() error {
	if _, err := text.Lookup(i.Encoding); err != nil {
		return &sdk.PropertyError{Property: "encoding", Problem: err.Error()}
	}
	return nil
}

// ScanXML starts a pass over the input. label is the charset of its content type, or nil.
func (i Input) ScanXML(in *sdk.StepInput, label *text.Charset) (*xmlscan.Scanner, error) {
	given, err := Charset(Encoding(in, i.Encoding))
	if err != nil {
		return nil, err
	}
	return xmlscan.NewFrom(io.NewSectionReader(in.Content, 0, in.Content.Size()), text.Source{Given: given, Declared: label})
}

// Resolve returns the settings with which a step must read its input as the given kind.
func Resolve(in *sdk.StepInput, kind string, s csvfile.Settings) csvfile.Settings {
	s.Encoding = Encoding(in, s.Encoding)
	return s.WithFormat(kind, in.Format).WithRows(in)
}

// Declare passes on the format in which a step has read content that it does not change, unless
// that would replace better knowledge.
func Declare(in *sdk.StepInput, out *sdk.StepOutput, f sdk.Format) {
	if known := in.Format; known.Delimiter == "" && known.Type != "lines" && (f.Delimiter != "" || known.Encoding == "" && f.Encoding != "") {
		f.Assumed = true
		if known.Encoding+text.UncheckedSuffix == f.Encoding {
			f.Encoding = known.Encoding
		}
		out.SetFormat(f)
	}
}

// UTF8 returns the format of UTF-8 content that a step has written, for [sdk.StepOutput.SetFormat].
func UTF8(kind string) sdk.Format { return sdk.Format{Type: kind, Encoding: text.UTF8.Name()} }
