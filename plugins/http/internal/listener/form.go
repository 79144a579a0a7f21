package listener

import (
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/http"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
	"github.com/fairlead-io/fairlead/plugins/internal/mimebase64"
)

const (
	multipartFiles = "files"
	maxFormParts   = 1000
	// maxFieldBytes limits the names and values of a form's fields, which every message carries.
	maxFieldBytes = 32 << 10
	// maxLabelBytes limits the field name, file name and content type of one part together.
	maxLabelBytes = 1 << 10
)

// formError completes the sentence "The form ...".
type formError string

func (e formError) Error() string { return string(e) }

// form is an unpacked multipart/form-data body.
type form struct {
	fields     map[string]string
	fieldBytes int
	files      []formFile
}

// formFile is a section of the request's body buffer.
type formFile struct {
	field, name, contentType string
	offset, size             int64
}

func mediaType(h http.Header) string {
	media, _, _ := strings.Cut(h.Get("Content-Type"), ";")
	return strings.ToLower(strings.TrimSpace(media))
}

func formBoundary(h http.Header) (boundary string, isForm bool) {
	if mediaType(h) != "multipart/form-data" {
		return "", false
	}
	_, params, _ := mime.ParseMediaType(h.Get("Content-Type"))
	return params["boundary"], true
}

// eachPart visits the parts of a form. It fails unless it reaches the closing boundary.
func eachPart(r io.Reader, boundary string, visit func(*multipart.Part) error) error {
	// mime/multipart also returns io.EOF for input that ends in a part's headers, so hide the real one.
	parts := multipart.NewReader(io.MultiReader(r, strings.NewReader("\r\n"), unexpectedEOF{}), boundary)
	for n := 0; ; n++ {
		part, err := parts.NextPart()
		switch {
		case err == io.EOF: // not errors.Is: a wrapped io.EOF is a truncated form
			return nil
		case err != nil:
			return err
		case n == maxFormParts:
			return formError(fmt.Sprintf("has more than %d parts", maxFormParts))
		}
		if err := visit(part); err != nil {
			return err
		}
	}
}

type unexpectedEOF struct{}

// Read implements io.Reader.
func (unexpectedEOF) Read([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }

// readForm streams a form's files into b.
func readForm(r io.Reader, boundary string, b *body) (*form, error) {
	f := &form{fields: map[string]string{}}
	if err := eachPart(r, boundary, func(p *multipart.Part) error { return f.add(p, b) }); err != nil {
		return nil, err
	}
	if len(f.files) == 0 {
		return nil, formError("has no file")
	}
	return f, nil
}

func (f *form) add(p *multipart.Part, b *body) error {
	params := parts.Disposition(p.Header.Get("Content-Disposition"))
	field, contentType := params["name"], p.Header.Get("Content-Type")
	name, isFile := params["filename"]
	switch label := field + " " + name + " " + contentType; {
	case field == "" && !isFile:
		return formError("has a part without a valid Content-Disposition header")
	case len(label) > maxLabelBytes || !utf8.ValidString(label):
		return formError(fmt.Sprintf("has a part whose names and type are not UTF-8 or exceed %d bytes", maxLabelBytes))
	case strings.HasPrefix(strings.ToLower(contentType), "multipart/") && !isFile:
		return formError("has nested parts; send each file as its own part")
	}
	var content io.Reader = p
	if strings.EqualFold(p.Header.Get("Content-Transfer-Encoding"), "base64") {
		content = mimebase64.NewReader(p)
	}
	if !isFile && isFieldType(mediaType(http.Header(p.Header))) {
		return f.addField(field, content)
	}
	file := formFile{field: field, name: name[strings.LastIndexAny(name, `/\`)+1:], contentType: contentType, offset: b.size}
	err := copyAll(b, content)
	if file.size = b.size - file.offset; file.size > 0 || name != "" { // browsers send an unused file input without either
		f.files = append(f.files, file)
	}
	return err
}

// isFieldType reports whether a part without a file name is a field. RFC 7578 makes that name optional,
// but clients also label their fields as text, and an upload's metadata as JSON.
func isFieldType(media string) bool {
	return media == "" || media == "text/plain" || media == "application/json"
}

func (f *form) addField(name string, content io.Reader) error {
	data, err := io.ReadAll(io.LimitReader(content, maxFieldBytes))
	f.fieldBytes += len(name) + len(data)
	switch {
	case err != nil:
		return err
	case f.fieldBytes > maxFieldBytes:
		return formError(fmt.Sprintf("has more than %d bytes of fields; send large values as files, with a filename", maxFieldBytes))
	case !utf8.Valid(data):
		return formError("has a field that is not UTF-8; send binary values as files")
	}
	if _, repeated := f.fields[name]; repeated {
		f.fields[name] += ", "
	}
	f.fields[name] += string(data)
	return nil
}
