package send

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/sdk"
)

// formProperties describe a multipart/form-data request.
type formProperties struct {
	File        string                    `json:"file" jsonschema:"required,minLength=1,example=document" jsonschema_description:"Name of the field that holds the message."`
	Filename    headerTemplate            `json:"filename,omitempty" jsonschema_description:"Name of the uploaded file. May contain placeholders. Default: {{filename}}."`
	ContentType string                    `json:"content_type,omitempty" jsonschema_description:"Content type of the file. Default: the message's content type."`
	Fields      map[string]headerTemplate `json:"fields,omitempty" jsonschema_description:"Text fields, which precede the file. Values may contain placeholders."`
}

// form wraps messages in multipart/form-data (RFC 7578).
type form struct {
	file, contentType string
	filename          sdk.Template
	fields            map[string]sdk.Template
}

func newForm(p *formProperties) (*form, error) {
	if p == nil {
		return nil, nil
	}
	f := &form{file: p.File, contentType: p.ContentType, fields: map[string]sdk.Template{}}
	var errs []error
	var err error
	if f.filename, err = sdk.ParseTemplate(string(cmp.Or(p.Filename, "{{filename}}"))); err != nil {
		errs = append(errs, sdk.PropertyErrorf("form.filename", "%v", err))
	}
	if safeValue(p.ContentType) != p.ContentType {
		errs = append(errs, sdk.PropertyErrorf("form.content_type", "contains a control character; remove it"))
	}
	for _, name := range slices.Sorted(maps.Keys(p.Fields)) {
		if f.fields[name], err = sdk.ParseSecretTemplate(string(p.Fields[name])); err != nil {
			errs = append(errs, sdk.PropertyErrorf("form.fields."+name, "%v", err))
		}
	}
	return f, errors.Join(errs...)
}

// nameEscaper follows browsers, and also escapes the backslash, which some parsers would interpret.
var nameEscaper = strings.NewReplacer(`"`, "%22", "\r", "%0D", "\n", "%0A", `\`, "%5C")

func verbatim(_, _, value string) (string, error) { return value, nil }

// wrap replaces a request's body with a form. A server that honors idempotency keys compares a repeat
// with the first request, so nothing in the form depends on the attempt.
func (f *form) wrap(r *request, m *sdk.Message, now time.Time) error {
	if received, err := time.Parse(time.RFC3339Nano, m.Context["fairlead.received_at"]); err == nil {
		now = received
	}
	const disposition = "\r\nContent-Disposition: form-data; name="
	parts := []string{""}
	for _, name := range slices.Sorted(maps.Keys(f.fields)) {
		value, err := f.fields[name].ExpandFunc(m, now, verbatim)
		if err != nil {
			return fmt.Errorf("form field %s: %w", name, err)
		}
		if r.secrets = append(r.secrets, propertySecrets(f.fields[name], m)...); credential.IsParameter(name) {
			r.secrets = append(r.secrets, value)
		}
		parts = append(parts, fmt.Sprintf(disposition+"\"%s\"\r\n\r\n%s\r\n", nameEscaper.Replace(name), value))
	}
	filename, err := f.filename.ExpandFunc(m, now, verbatim)
	if err != nil {
		return fmt.Errorf("form.filename: %w", err)
	}
	parts = append(parts, fmt.Sprintf(disposition+"\"%s\"; filename=\"%s\"\r\nContent-Type: %s\r\n\r\n",
		nameEscaper.Replace(f.file), nameEscaper.Replace(filename), cmp.Or(f.contentType, r.header.Get("Content-Type"))))

	// The parts cannot contain their own hash.
	boundary := fmt.Sprintf("%.20x", sha256.Sum256(fmt.Append(nil, m.DeliveryID(), m.Body().SHA256, parts)))
	head, file, tail := strings.Join(parts, "--"+boundary), r.body, "\r\n--"+boundary+"--\r\n"
	r.header.Set("Content-Type", "multipart/form-data; boundary="+boundary)
	r.body = &payload{Size: int64(len(head)+len(tail)) + file.Size, Open: func() (io.ReadCloser, error) {
		content, err := file.Open()
		return readCloser{io.MultiReader(strings.NewReader(head), content, strings.NewReader(tail)), content}, err
	}}
	return nil
}
