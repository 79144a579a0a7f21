// Package charset provides the step that converts character sets and line endings.
package charset

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"strings"

	"golang.org/x/text/transform"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/internal/steps/messagetypes"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/formats"
	"github.com/fairlead-io/fairlead/sdk"
)

// Step returns the charset step.
func Step() sdk.StepType {
	info := sdk.StepInfo{Name: "charset", Summary: "Converts the character set and line endings of text, including EBCDIC.", Pure: true}
	return sdk.NewStep(info, func(_ context.Context, s settings, _ sdk.StepEnv) (sdk.Step, error) { return s.compile() })
}

// toSource is the value of to that restores the encoding of a disassembled document.
const toSource = "source"

type settings struct {
	From             string `json:"from,omitempty" jsonschema_description:"Character set of the input, such as windows-1252 or ibm037. It does not apply to content that has a byte order mark or was converted by an earlier step. Default: UTF-16 if detected, the encoding in an XML declaration, or UTF-8."`
	To               string `json:"to" jsonschema:"default=utf-8" jsonschema_description:"Character set of the output. With source, it is the one in the property xml.source_encoding, or UTF-8."`
	LineEndings      string `json:"line_endings" jsonschema:"enum=keep,enum=lf,enum=crlf,default=keep" jsonschema_description:"Line endings of the output. lf and crlf replace every LF, CRLF and CR."`
	BOM              bool   `json:"bom,omitempty" jsonschema_description:"Start the output with a byte order mark. The input's mark is always removed."`
	EBCDICNewline    string `json:"ebcdic_newline" jsonschema:"enum=nl,enum=lf,default=nl" jsonschema_description:"With nl, EBCDIC lines end in 0x15 in the output, and in 0x15 or 0x25 in the input. With lf, they end in 0x25, and 0x15 is U+0085, as with iconv."`
	FromRecordLength int    `json:"from_record_length,omitempty" jsonschema:"minimum=0,maximum=262144" jsonschema_description:"Read records of this many characters without line endings, and write each as a line."`
	ToRecordLength   int    `json:"to_record_length,omitempty" jsonschema:"minimum=0,maximum=262144" jsonschema_description:"Write each line as a record of this many characters, padded with spaces and without a line ending."`
}

func (s settings) Validate() error {
	_, err := s.compile()
	return err
}

func (s settings) compile() (*step, error) {
	var problems []error
	problem := func(property, text string) {
		problems = append(problems, &sdk.PropertyError{Property: property, Problem: text})
	}
	if _, err := text.Lookup(s.From); err != nil {
		problem("from", err.Error())
	}
	to, err := text.Lookup(s.To)
	if s.To == toSource {
		to, err = text.UTF8, nil
	}
	if err != nil {
		problem("to", err.Error())
	} else if s.BOM && !to.IsUnicode() {
		problem("bom", to.Name()+" has no byte order mark; remove bom")
	}
	if s.ToRecordLength > 0 && s.LineEndings != "keep" {
		problem("line_endings", "cannot be used with to_record_length, whose records have no line endings")
	}
	if s.ToRecordLength > 0 && s.FromRecordLength > s.ToRecordLength {
		problem("to_record_length", "must be at least from_record_length")
	}
	if problems != nil {
		return nil, errors.Join(problems...)
	}
	return s.writing(to), nil
}

func (s settings) writing(to *text.Charset) *step {
	if s.EBCDICNewline == "lf" || s.LineEndings == "crlf" { // CRLF in EBCDIC is 0x0D 0x25
		to = to.StandardNewline()
	}
	return &step{s, to}
}

type step struct {
	settings
	to *text.Charset
}

func (s *step) Process(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
	if source := in.Context[messagetypes.SourceEncoding]; s.To == toSource && source != "" {
		to, err := text.Lookup(source)
		if err != nil {
			return err
		}
		s = s.writing(to)
	}
	from, keepsBytes := formats.Encoding(in, s.From), formats.PreservesBytes(in, s.From, s.to)
	if keepsBytes {
		from = s.to.Name() + text.UncheckedSuffix
	}
	out.SetFormat(s.outputFormat(in.Format, keepsBytes))
	decoded, err := s.decode(in.Content, from)
	if err != nil {
		return err
	}
	w := text.NewWriter(out.Replace(s.contentType(in.ContentType)), s.to, s.BOM)
	if s.FromRecordLength > 0 || s.ToRecordLength > 0 {
		err = s.copyRecords(w, bufio.NewReader(decoded))
	} else {
		err = s.copyText(w, decoded)
	}
	if err != nil {
		return err
	}
	return w.Close()
}

// outputFormat keeps the input's dialect, unless the step changes where records end.
func (s *step) outputFormat(f sdk.Format, keepsBytes bool) sdk.Format {
	if s.FromRecordLength > 0 || s.ToRecordLength > 0 || f.Assumed && f.Delimiter == "" {
		f = sdk.Format{}
	}
	f.Encoding, f.Assumed = s.to.Name(), f.Assumed || keepsBytes
	return f
}

// decode returns the content in UTF-8, with an XML declaration that fits the output.
func (s *step) decode(content *io.SectionReader, encoding string) (io.Reader, error) {
	from, err := formats.Charset(encoding)
	if err != nil {
		return nil, err
	}
	if from != nil && s.EBCDICNewline == "lf" {
		from = from.StandardNewline()
	}
	r := text.Source{Given: from, XML: true, Setting: "from"}.NewReader(content)
	if s.FromRecordLength > 0 {
		return r, nil // a declaration of another length would shift all records
	}
	start, err := io.ReadAll(io.LimitReader(r, text.HeadBytes))
	return io.MultiReader(bytes.NewReader(text.Redeclare(start, s.to.DeclaredName(s.BOM))), r), err
}

// contentType returns the content type with the new charset parameter, or "" to keep it.
func (s *step) contentType(old string) string {
	mediaType, parameters, err := mime.ParseMediaType(old)
	if err != nil || parameters["charset"] == "" && !strings.HasPrefix(mediaType, "text/") {
		return ""
	}
	parameters["charset"] = strings.ToLower(s.to.DeclaredName(s.BOM))
	return mime.FormatMediaType(mediaType, parameters)
}

func (s *step) lineEnding() string { return plaintext.LineEnding(s.LineEndings) }

func (s *step) copyText(w io.Writer, r io.Reader) error {
	if s.LineEndings != "keep" {
		r = transform.NewReader(r, &lineEndings{ending: s.lineEnding()})
	}
	_, err := io.Copy(w, r)
	if missing := (*text.MissingError)(nil); errors.As(err, &missing) {
		return sdk.At(fmt.Sprintf("line %d", missing.Line), err)
	}
	return err
}
