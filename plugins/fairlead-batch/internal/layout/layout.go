// Package layout converts messages to members of a batch, and joins members into a file. Every check
// happens during the conversion, so a bad message fails alone and joining cannot fail.
package layout

import (
	"bufio"
	"errors"
	"io"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/internal/queue/batchstore"
	"github.com/fairlead-io/fairlead/plugins/internal/xmlscan"
	"github.com/fairlead-io/fairlead/sdk"
)

// Zip is the format whose members have names and are not text.
const Zip = "zip"

var formats = map[string]struct {
	extension, contentType string
	convert                func(*bufio.Writer, message, batchconfig.Settings) (batchstore.Envelope, error)
}{
	"csv":   {".csv", "text/csv; charset=utf-8", convertCSV},
	"json":  {".json", "application/json", convertJSON},
	"xml":   {".xml", "application/xml", convertXML},
	"lines": {".txt", "text/plain; charset=utf-8", convertLines},
	Zip:     {".zip", "application/zip", copyUnchanged},
}

// Extension returns the file name extension of a format.
func Extension(format string) string { return formats[format].extension }

// ContentType returns the media type of a format.
func ContentType(format string) string { return formats[format].contentType }

// Check validates the settings that depend on the format.
func Check(s batchconfig.Settings) error {
	var errs []error
	only := func(property string, set bool, formats string) {
		if set && !strings.Contains(formats, s.Format) {
			errs = append(errs, sdk.PropertyErrorf(property, "applies only to format %s; remove it", formats))
		}
	}
	only("columns", s.Columns != nil, "csv")
	only("header", s.Header != nil, "csv")
	only("delimiter", s.Delimiter != "", "csv")
	only("line_endings", s.LineEndings != "", "csv or lines")
	only("root", s.Root != "", "xml")
	only("namespace", s.Namespace != "", "xml")
	if d := delimiter(s); len(d) != 1 || strings.ContainsAny(d, "\"\r\n\x00") {
		errs = append(errs, sdk.PropertyErrorf("delimiter", "%q cannot separate fields; use one ASCII character, such as a semicolon, or tab", d))
	}
	if s.Root != "" && !xmlscan.IsName(s.Root) {
		errs = append(errs, sdk.PropertyErrorf("root", "%q is not an XML name; use one without a prefix, such as orders", s.Root))
	}
	return errors.Join(errs...)
}

// message is content with the format that its steps have set.
type message struct {
	io.Reader
	format  sdk.Format
	charset *text.Charset // nil if unknown
}

// Convert writes a message as a member, and returns the envelope that the member needs.
func Convert(member io.Writer, content io.Reader, f sdk.Format, s batchconfig.Settings) (batchstore.Envelope, error) {
	m := message{Reader: content, format: f}
	if f.Encoding != "" && s.Format != Zip {
		var err error
		if m.charset, err = text.Lookup(f.Encoding); err != nil {
			return batchstore.Envelope{}, err
		}
		if !f.Assumed {
			m.charset = m.charset.Unchecked()
		}
	}
	w := bufio.NewWriter(member)
	e, err := formats[s.Format].convert(w, m, s)
	if invalid, ok := errors.AsType[*text.InvalidError](err); ok {
		invalid.Remedy = "convert the message to UTF-8 with a charset step" // batches have no encoding setting
		return e, err
	} else if err != nil {
		return e, err
	}
	e.Format = s.Format
	return e, w.Flush()
}

func copyUnchanged(w *bufio.Writer, r message, _ batchconfig.Settings) (batchstore.Envelope, error) {
	_, err := io.Copy(w, r)
	return batchstore.Envelope{}, err
}
