package listener

import (
	"bufio"
	"bytes"
	"io"
	"mime/multipart"
	"net/url"
	"strings"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/plugins/http/internal/inspect"
)

// maxScanned limits the memory and time for finding a field.
const maxScanned = 1 << 20

// field returns a value from the body, or "" if it is absent. The path has the names of JSON members
// or XML elements, separated by slashes, or the name of a form field.
func (in *incoming) field(path string) (string, error) {
	if in.form != nil {
		return in.form.fields[path], nil
	}
	if boundary, isForm := formBoundary(in.Header); isForm {
		return multipartField(in.body.reader(), boundary, path)
	}
	// The content decides, because curl labels any body as a form by default.
	// Invalid bytes are replaced, so that those of other fields do not hide this one.
	r := bufio.NewReader(transform.NewReader(io.LimitReader(in.body.reader(), maxScanned), unicode.BOMOverride(unicode.UTF8.NewDecoder())))
	start, _ := r.Peek(r.Size())
	start, names := bytes.TrimSpace(start), strings.Split(strings.TrimPrefix(path, "/"), "/")
	switch {
	case in.body.size == 0:
		return "", nil
	case bytes.IndexAny(start, "{[") == 0:
		return inspect.FindJSON(r, names)
	case bytes.HasPrefix(start, []byte("<")):
		if value, err := inspect.FindXML(io.LimitReader(in.body.reader(), maxScanned), nil, names); err == nil {
			return value, nil
		}
		return inspect.FindXML(r, text.UTF8, names) // a key is ASCII, so a wrong declaration does not affect it
	case mediaType(in.Header) != "application/x-www-form-urlencoded" || in.body.size > maxScanned:
		return "", inspect.ErrNoValue
	}
	data, err := io.ReadAll(r)
	values, _ := url.ParseQuery(string(data)) // other fields may be malformed
	return values.Get(path), err
}

func multipartField(r io.Reader, boundary, name string) (string, error) {
	f := form{fields: map[string]string{}}
	err := eachPart(r, boundary, func(p *multipart.Part) error {
		if p.FormName() != name {
			return nil
		}
		return f.addField(name, p)
	})
	return f.fields[name], err
}
