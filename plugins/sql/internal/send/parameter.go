package send

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/invopop/jsonschema"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
	"github.com/fairlead-io/fairlead/sdk"
)

// Source is an entry of parameters: a string, or a constant in the form {value: JSON}.
type Source struct{ json.RawMessage }

// constant returns the JSON of a constant. Without a value, it is null, because a table leaves out
// an optional column.
func (s Source) constant() (raw []byte, ok bool) {
	var members map[string]json.RawMessage
	if json.Unmarshal(s.RawMessage, &members) != nil || members == nil {
		return nil, false
	}
	if len(members) == 0 {
		return []byte("null"), true
	}
	return members["value"], len(members) == 1 && members["value"] != nil
}

// JSONSchema leaves the check to Validate, whose error lists the forms.
func (Source) JSONSchema() *jsonschema.Schema {
	return &jsonschema.Schema{Description: `body, a JSON path, text with properties, or a constant such as {"value": "EUR"}.`}
}

// parameter describes where a statement's parameter gets its value: from the body, from the JSON
// field at path, from a constant, or else from the template.
type parameter struct {
	body bool
	path jsonscan.Path
	// field is the index of path in the plan's fields.
	field    int
	constant *database.Value
	template sdk.Template

	// kind is the declared type, or Null if the value keeps its own.
	kind     database.Kind
	optional bool
	// xml means that the value is an XML document, which the driver may send in another encoding.
	xml bool
}

var types = map[string]database.Kind{
	"text": database.Text, "binary": database.Binary, "integer": database.Integer, "decimal": database.Decimal,
	"boolean": database.Bool, "instant": database.Instant, "json": database.JSON, "xml": database.Text,
}

func (p Properties) parameter(name string) (param parameter, err error) {
	param.optional, param.xml = slices.Contains(p.Optional, name), p.Types[name] == "xml"
	if declared, ok := p.Types[name]; ok {
		if param.kind, ok = types[declared]; !ok {
			return param, sdk.PropertyErrorf("types", "%s is %q; use one of: %s", name, declared, strings.Join(slices.Sorted(maps.Keys(types)), ", "))
		}
	}
	source, listed := p.Parameters[name]
	constant, isConstant := source.constant()
	var text string
	_ = json.Unmarshal(source.RawMessage, &text) // anything else gets the error below
	switch {
	case !listed:
		param.path = jsonscan.Keys(name)
	case isConstant:
		var v database.Value
		v, err = param.fromJSON(constant)
		param.constant = &v
	case text == "body":
		param.body = true
	case strings.HasPrefix(text, "$"):
		param.path, err = parsePath(text)
	case strings.Contains(text, "{{"):
		param.template, err = sdk.ParseTemplate(text)
	default: // most likely a field or property without its markers
		err = errors.New("use body, a JSON path such as $.amount, a property such as {{custom.order}}, or a constant such as {value: EUR}")
	}
	if err != nil {
		return param, sdk.PropertyErrorf("parameters", "%s: %v", name, err)
	}
	return param, nil
}

// row holds the sources of one execution of the statement.
type row struct {
	message *sdk.Message
	body    []byte
	// fields has the JSON at each of the plan's fields, or nil.
	fields [][]byte
}

// errMissing is wrapped by the error for a field that does not exist.
var errMissing = errors.New("is missing; correct the message, or list the parameter under optional")

// typedValue is value, with a NULL that fits the declared type, and XML that declares no encoding.
func (p parameter) typedValue(r row) (database.Value, error) {
	v, err := p.value(r)
	if v.Kind == database.Null && p.kind == database.Binary {
		v.Kind = database.NullBinary
	}
	if p.xml {
		v.Text = xmlEncoding.ReplaceAllString(strings.TrimPrefix(v.Text, utf8BOM), "$1")
	}
	return v, err
}

var xmlEncoding = regexp.MustCompile(`^(<\?xml\s[^>]*?)\s+encoding\s*=\s*["'][^"'>]*["']`)

func (p parameter) value(r row) (database.Value, error) {
	switch {
	case p.body && p.kind == database.Binary:
		return database.Value{Kind: database.Binary, Text: string(r.body)}, nil
	case p.body && !utf8.Valid(r.body):
		return database.Value{}, errors.New("the body is not valid UTF-8; add a charset step, or declare the parameter as binary under types")
	case p.body && p.kind == database.JSON:
		return convert(strings.TrimPrefix(string(r.body), utf8BOM), p.kind)
	case p.body:
		return convert(string(r.body), p.kind)
	case p.path != nil:
		return p.fieldValue(r.fields[p.field])
	case p.constant != nil:
		return *p.constant, nil
	}
	received, err := time.Parse(time.RFC3339Nano, r.message.Context["fairlead.received_at"])
	if err != nil {
		received = time.Now()
	}
	text, err := p.template.ExpandText(r.message, received)
	switch {
	case err == nil:
		return convert(text, p.kind)
	case p.optional:
		return database.Value{}, nil
	}
	return database.Value{}, fmt.Errorf("a property in %s %w", p.template, errMissing)
}

func (p parameter) fieldValue(raw []byte) (database.Value, error) {
	switch {
	case raw != nil:
		return p.fromJSON(raw)
	case p.optional:
		return database.Value{}, nil
	}
	return database.Value{}, fmt.Errorf("field %s %w", p.path.Rooted(), errMissing)
}

func (p parameter) fromJSON(raw []byte) (database.Value, error) {
	switch {
	case string(raw) == "null":
		return database.Value{}, nil
	case p.kind == database.JSON:
		return database.Value{Kind: database.JSON, Text: string(raw)}, nil
	}
	v, err := jsonValue(raw)
	if err != nil || p.kind == database.Null {
		return v, err
	}
	return convert(v.Text, p.kind)
}

var decimal = regexp.MustCompile(`^[-+]?(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?$`)

// convert checks that text is of the declared kind. Its errors never quote the text.
func convert(text string, kind database.Kind) (database.Value, error) {
	valid, want := true, ""
	switch kind {
	case database.Null:
		kind = database.Text
	case database.Binary:
		data, err := base64.StdEncoding.DecodeString(text)
		text, valid, want = string(data), err == nil, "base64"
	case database.Integer:
		if whole, ok := database.WholeNumber(text); ok && strings.ContainsAny(text, ".eE") {
			text = whole
		}
		_, signed := strconv.ParseInt(text, 10, 64)
		_, unsigned := strconv.ParseUint(text, 10, 64)
		valid, want = signed == nil || unsigned == nil, "a 64-bit integer"
	case database.Decimal:
		valid, want = decimal.MatchString(text), "a decimal number such as 1234.50"
	case database.Bool:
		b, err := strconv.ParseBool(text)
		text, valid, want = strconv.FormatBool(b), err == nil, "true or false"
	case database.Instant:
		text, valid = database.AsInstant(text)
		want = "a time with a zone, such as 2026-01-31T09:30:00+01:00"
	case database.JSON:
		valid, want = json.Valid([]byte(text)), "valid JSON"
	}
	if !valid {
		return database.Value{}, fmt.Errorf("the value is not %s; correct the message or the port's types", want)
	}
	return database.Value{Kind: kind, Text: text}, nil
}
