package sdk

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/contract/timelayout"

	"github.com/invopop/jsonschema"
)

// Template is a property that builds a name from a message's context properties, using
// placeholders such as
//
//	{{ftp.name}}   {{fairlead.id}}   {{now:20060102T150405Z}}
//
// `now` takes a layout from Go's time package, or a pattern such as yyyyMMdd, and uses UTC. A
// property that no adapter sets is reported when the deployment is validated, so it never ends up
// in a name.
//
// {{filename}} is the item's file name, whichever adapter received it: the name that a step gave
// it, or else mail.attachment, ADAPTER.name (such as sftp.name) or the name of the first part.
// For an item without a name it is the message ID. Slashes, backslashes and control characters
// become underscores, and so do the names "." and "..".
type Template struct {
	text  string
	parts []templatePart
}

type templatePart struct {
	literal  string
	source   string            // the placeholder as written, or ""
	property string            // the name of a context property, or ""
	layout   timelayout.Layout // the layout of `now`, or nil
}

// knownProperties lists the context properties set by the runtime and the built-in adapters. A
// name that ends in a dot is a prefix. Third-party adapters declare theirs to the runtime; see
// [Adapter].
var knownProperties = slices.Concat(
	[]string{"fairlead.id", "fairlead.location", "fairlead.received_at", "fairlead.redelivered"},
	itemcontext.StepProperties,
	FileContext("ftp"), FileContext("sftp"), FileContext("file"), FileContext("smb"),
	[]string{
		"mail.message_id", "mail.uid", "mail.from", "mail.to", "mail.subject", "mail.date", "mail.header.",
		"mail.attachment", "mail.part", "mail.dropped_parts",
		"queue.message_id", "queue.destination", "queue.correlation_id", "queue.header.", "queue.origin.",
		"queue.reply_to", "queue.group_id", "queue.type", "queue.subject", "queue.to", "queue.app_id", "queue.user_id", "queue.priority",
		"queue.timestamp", "queue.expires_at", "queue.time_to_live", "queue.content_encoding", "queue.annotation.",
		"queue.partition", "queue.first_offset", "queue.last_offset", "queue.records",
		"claim.port", "claim.directory", "claim.name", "claim.size", "claim.sha256", "claim.content_type",
		"custom.",
	},
)

// FileContext returns the standard context properties for files, prefixed with the adapter's
// name: name, path (below the location's directory), directory, size and modified. Use it as the
// Context of an [Adapter].
func FileContext(adapter string) []string {
	return []string{adapter + ".name", adapter + ".path", adapter + ".directory", adapter + ".size", adapter + ".modified"}
}

// foreignProperty matches the names of third-party adapters' context properties.
var foreignProperty = regexp.MustCompile(`^[a-z][a-z0-9-]*\.[A-Za-z0-9][A-Za-z0-9_.-]*$`)

// isForeign reports whether name could be a property of a third-party adapter.
func isForeign(name string) bool {
	adapter, _, _ := strings.Cut(name, ".")
	return foreignProperty.MatchString(name) && !slices.ContainsFunc(knownProperties, func(known string) bool {
		return strings.HasPrefix(known, adapter+".")
	})
}

// ParseTemplate parses a template.
func ParseTemplate(text string) (Template, error) { return parseTemplate(text, false) }

// ParseSecretTemplate is like ParseTemplate, but for text that may contain a secret, such as a URL
// or an HTTP header. Its errors quote only placeholders. Expand the result with
// [Template.ExpandFunc], and do not log it.
//
// Deprecated: For Fairlead's own use.
func ParseSecretTemplate(text string) (Template, error) { return parseTemplate(text, true) }

func parseTemplate(text string, secret bool) (Template, error) {
	t := Template{text: text}
	for rest := text; rest != ""; {
		before, after, found := strings.Cut(rest, "{{")
		if before != "" {
			t.parts = append(t.parts, templatePart{literal: before})
		}
		if !found {
			break
		}
		name, tail, closed := strings.Cut(after, "}}")
		switch {
		case !closed && secret:
			return Template{}, errors.New("has {{ without }}")
		case !closed:
			return Template{}, fmt.Errorf("%q: {{ without }}", text)
		}
		p, err := parsePlaceholder(strings.TrimSpace(name))
		p.source = "{{" + name + "}}"
		switch {
		case err != nil && secret:
			return Template{}, fmt.Errorf("%q: %w", p.source, err)
		case err != nil:
			return Template{}, fmt.Errorf("%q: %w", text, err)
		}
		t.parts = append(t.parts, p)
		rest = tail
	}
	return t, nil
}

func parsePlaceholder(name string) (templatePart, error) {
	if layout, ok := strings.CutPrefix(name, "now:"); ok && layout != "" {
		return templatePart{layout: timelayout.Parse(layout)}, nil
	}
	if name == fileNamePlaceholder {
		return templatePart{property: name}, nil
	}
	for _, known := range knownProperties {
		matches := name == known
		if strings.HasSuffix(known, ".") {
			// A prefix, such as "custom.", is not itself a property.
			matches = strings.HasPrefix(name, known) && name != known
		}
		if matches {
			return templatePart{property: name}, nil
		}
	}
	if isForeign(name) {
		return templatePart{property: name}, nil
	}
	if near := nearest(name, append([]string{fileNamePlaceholder}, knownProperties...)); near != "" {
		return templatePart{}, fmt.Errorf("unknown property {{%s}}; did you mean {{%s}}?", name, near)
	}
	return templatePart{}, fmt.Errorf("unknown property {{%s}}; use {{filename}}, {{now:LAYOUT}} or one of these context properties: %s",
		name, strings.Join(knownProperties, ", "))
}

// Expand returns the name for a message. It returns a permanent error if the message lacks a
// property. In mail properties and batch.group, characters that are invalid in file names become
// underscores.
func (t Template) Expand(m *Message, now time.Time) (string, error) {
	return t.expand(t.withSafeNames(m, now), now, func(string, string) error { return nil })
}

// ExpandText is like Expand, but for free text such as an email subject, which may contain any
// character.
func (t Template) ExpandText(m *Message, now time.Time) (string, error) {
	return t.expand(m, now, func(string, string) error { return nil })
}

// ExpandPath is like Expand, but for a path. Slashes may come only from the template's literal
// text and from {{now:...}}. Property values are untrusted, so they cannot add path elements or
// escape the directory. Errors are permanent.
func (t Template) ExpandPath(m *Message, now time.Time) (string, error) {
	path, err := t.expand(t.withSafeNames(m, now), now, checkElement)
	if err != nil || !t.Varies() {
		return path, err
	}
	for element := range strings.SplitSeq(path, "/") {
		if element == "." || element == ".." {
			return "", Permanent(fmt.Errorf("path %q, expanded from %q, must not contain the element %q", path, t.text, element))
		}
	}
	return path, nil
}

func checkElement(property, value string) error {
	switch {
	case value == "":
		return fmt.Errorf("property %s is empty", property)
	case strings.Contains(value, "/") && strings.HasSuffix(property, ".directory"):
		return fmt.Errorf("property %s is %q, but a directory name must not contain a slash; to keep subfolders, use {{%s.path}} in the port's name",
			property, value, strings.TrimSuffix(property, ".directory"))
	case strings.ContainsAny(value, "/\\"):
		return fmt.Errorf("property %s is %q, but a directory name must not contain a slash or backslash", property, value)
	case strings.ContainsFunc(value, func(r rune) bool { return r < ' ' || r == 0x7f }):
		return fmt.Errorf("property %s is %q, which contains a control character", property, value)
	}
	return nil
}

func (t Template) expand(m *Message, now time.Time, check func(property, value string) error) (string, error) {
	var b strings.Builder
	for _, p := range t.parts {
		value, ok := p.value(m, now)
		if !ok {
			return "", Permanent(fmt.Errorf("name %q: the message has no property %s", t.text, p.property))
		}
		if p.property != "" {
			if err := check(p.property, value); err != nil {
				return "", Permanent(fmt.Errorf("name %q: %w", t.text, err))
			}
		}
		b.WriteString(value)
	}
	return b.String(), nil
}

// ExpandFunc is like ExpandText, but replaces each placeholder with the result of encode. encode
// receives the text expanded so far, the property's name ("" for {{now:...}}) and its value. Its
// error completes the sentence "the value of {{name}} ...".
//
// Errors never quote the literal text. The caller decides whether they are [Permanent].
func (t Template) ExpandFunc(m *Message, now time.Time, encode func(before, property, value string) (string, error)) (string, error) {
	var b strings.Builder
	for _, p := range t.parts {
		value, ok := p.value(m, now)
		if !ok {
			return "", fmt.Errorf("the message has no property for %s", p.source)
		}
		if p.source != "" {
			var err error
			if value, err = encode(b.String(), p.property, value); err != nil {
				return "", fmt.Errorf("the value of %s %w", p.source, err)
			}
		}
		b.WriteString(value)
	}
	return b.String(), nil
}

// value returns the part's text for a message, or false if the message lacks the property.
func (p templatePart) value(m *Message, now time.Time) (string, bool) {
	switch {
	case p.layout != nil:
		return p.layout.Format(now.UTC()), true
	case p.property == "fairlead.id":
		return m.ID, true
	case p.property == fileNamePlaceholder:
		return fileNameOf(m), true
	case p.property != "":
		value, ok := m.Context[p.property]
		return value, ok
	}
	return p.literal, true
}

// Literals splits the text at its placeholders. For n placeholders it returns n+1 strings, some of
// which may be empty.
func (t Template) Literals() []string {
	literals := []string{""}
	for _, p := range t.parts {
		if p.source != "" {
			literals = append(literals, "")
		} else {
			literals[len(literals)-1] = p.literal
		}
	}
	return literals
}

// Varies reports whether the template has placeholders, so that names may differ between messages.
func (t Template) Varies() bool {
	return slices.ContainsFunc(t.parts, func(p templatePart) bool { return p.layout != nil || p.property != "" })
}

// Unique reports whether every message has a different name.
func (t Template) Unique() bool {
	for _, p := range t.parts {
		if p.property == "fairlead.id" {
			return true
		}
	}
	return false
}

// Properties returns the names of the context properties in the template.
func (t Template) Properties() (names []string) {
	for _, p := range t.parts {
		if p.property != "" {
			names = append(names, p.property)
		}
	}
	return names
}

// Foreign returns the template's properties that no built-in adapter sets. The runtime checks
// whether a third-party adapter does.
//
// Deprecated: For Fairlead's own use.
func (t Template) Foreign() []string {
	return slices.DeleteFunc(t.Properties(), func(name string) bool { return !isForeign(name) })
}

// String returns the template's text.
func (t Template) String() string { return t.text }

// MarshalText returns the template's text.
func (t Template) MarshalText() ([]byte, error) { return []byte(t.text), nil }

// UnmarshalText parses a template, which must not be empty.
func (t *Template) UnmarshalText(text []byte) error {
	if len(text) == 0 {
		return errors.New("is empty; use a name such as {{fairlead.id}}.xml")
	}
	parsed, err := ParseTemplate(string(text))
	*t = parsed
	return err
}

// JSONSchema describes a template as a string.
func (Template) JSONSchema() *jsonschema.Schema {
	return &jsonschema.Schema{Type: "string", MinLength: ptr(uint64(1)), Examples: []any{"{{fairlead.id}}.xml"}}
}

func ptr[T any](v T) *T { return &v }
