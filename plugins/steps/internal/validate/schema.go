package validate

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/santhosh-tekuri/jsonschema/v6/kind"
	"golang.org/x/text/language"
	"golang.org/x/text/message"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/internal/lib/text"
	"github.com/fairlead-io/fairlead/sdk"
)

// baseURL is the root of the step's files, for resolving relative references.
const baseURL = "deployment:///"

func compileSchema(name string, files map[string][]byte) (*jsonschema.Schema, error) {
	name = path.Clean(name)
	if _, ok := files[name]; !ok {
		return nil, fmt.Errorf("%s is not listed under the step's files; add it there", name)
	}
	c := jsonschema.NewCompiler()
	c.UseLoader(fileLoader(files)) // the default loader reads the disk
	c.AssertFormat()
	schema, err := c.Compile(baseURL + (&url.URL{Path: name}).EscapedPath())
	if err != nil {
		return nil, fmt.Errorf("%s is not a usable JSON Schema: %s", name, strings.Join(strings.Fields(strings.ReplaceAll(err.Error(), baseURL, "")), " "))
	}
	return schema, nil
}

// fileLoader resolves references to the step's files, by path or by $id.
type fileLoader map[string][]byte

func (files fileLoader) Load(location string) (any, error) {
	if escaped, ok := strings.CutPrefix(location, baseURL); ok {
		if name, err := url.PathUnescape(escaped); err == nil && files[name] != nil {
			return decode(bytes.NewReader(files[name]), nil)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		document, _ := decode(bytes.NewReader(files[name]), nil) // not every file has to be a schema
		object, _ := document.(map[string]any)
		for _, keyword := range []string{"$id", "id"} {
			if id, _ := object[keyword].(string); strings.TrimSuffix(id, "#") == location {
				return document, nil
			}
		}
	}
	return nil, errors.New("none of the step's files has this path or $id, and schemas are never downloaded; list the schema under files")
}

// violation is one way in which a document does not match its schema.
type violation struct{ pointer, reason string }

// maxViolations is the number of violations that an error describes.
const maxViolations = 3

func checkSchema(r io.Reader, charset *text.Charset, schema *jsonschema.Schema) error {
	document, err := decode(r, charset)
	if err != nil {
		return err
	}
	var invalid *jsonschema.ValidationError
	if err := schema.Validate(document); !errors.As(err, &invalid) {
		return err
	}
	var found report
	found.add(invalid)
	reason := found.first[0].reason
	for _, v := range found.first[1:] {
		reason += "; at " + v.pointer + ": " + v.reason
	}
	if more := found.count - len(found.first); more > 0 {
		reason += fmt.Sprintf("; and %d more", more)
	}
	return sdk.At(found.first[0].pointer, errors.New("the message does not match the schema: "+reason))
}

// report keeps the violations that sort first, because the validator's order is random.
type report struct {
	first []violation
	count int
}

var pointerEscaper = strings.NewReplacer("~", "~0", "/", "~1")

func (r *report) add(e *jsonschema.ValidationError) {
	switch e.ErrorKind.(type) {
	case *kind.Schema, *kind.Group, *kind.Reference, *kind.AllOf, *kind.AnyOf, *kind.OneOf:
		for _, cause := range e.Causes {
			r.add(cause)
		}
		if len(e.Causes) > 0 {
			return
		}
	}
	var pointer strings.Builder
	for _, token := range e.InstanceLocation {
		pointer.WriteString("/" + pointerEscaper.Replace(token))
	}
	r.count++
	r.first = append(r.first, violation{cmp.Or(shorten(pointer.String()), "/"), shorten(describe(e.ErrorKind))})
	slices.SortFunc(r.first, func(a, b violation) int {
		return cmp.Or(strings.Compare(a.pointer, b.pointer), strings.Compare(a.reason, b.reason))
	})
	r.first = r.first[:min(len(r.first), maxViolations)]
}

// describe explains a violation without quoting the value, which may be confidential.
func describe(k jsonschema.ErrorKind) string {
	switch k := k.(type) {
	case *kind.Pattern:
		return "does not match the pattern " + k.Want
	case *kind.Format:
		return "is not a valid " + k.Want
	case *kind.Minimum:
		return "must be at least " + decimal(k.Want.Float64())
	case *kind.Maximum:
		return "must be at most " + decimal(k.Want.Float64())
	case *kind.ExclusiveMinimum:
		return "must be greater than " + decimal(k.Want.Float64())
	case *kind.ExclusiveMaximum:
		return "must be less than " + decimal(k.Want.Float64())
	case *kind.MultipleOf:
		return "must be a multiple of " + decimal(k.Want.Float64())
	case *kind.FalseSchema:
		return "is not allowed"
	case *kind.AdditionalProperties:
		slices.Sort(k.Properties)
	}
	return k.LocalizedString(message.NewPrinter(language.AmericanEnglish))
}

func decimal(f float64, _ bool) string { return strconv.FormatFloat(f, 'f', -1, 64) }

func shorten(s string) string { return plaintext.Shorten(s, 200) }
