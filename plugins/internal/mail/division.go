package mail

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
)

// What becomes messages of their own: the values of the property split.
const (
	SplitNone        = "none"
	SplitAttachments = "attachments"
	SplitParts       = "parts"
)

// What becomes of a mail of which no part is wanted: the values of the property unmatched.
const (
	UnmatchedSuspend = "suspend"
	UnmatchedDeliver = "deliver"
	UnmatchedLeave   = "leave"
)

// Charsets of texts: the values of the property text_charset.
const (
	CharsetKeep = "keep"
	CharsetUTF8 = "utf-8"
)

// Division holds the properties that say which parts of a mail become messages, and how.
type Division struct {
	Split       string   `json:"split" jsonschema:"enum=none,enum=attachments,enum=parts,default=none" jsonschema_description:"Make messages of their own, with one part each, of a mail's attachments or of all its parts. The mail is settled when all of them are delivered. none: a mail is one message."`
	PartNames   []string `json:"part_names,omitempty" jsonschema:"example=*.pdf" jsonschema_description:"With split: patterns of file names, one of which a part's name has to match; capitals and small letters are the same."`
	PartTypes   []string `json:"part_types,omitempty" jsonschema:"example=application/pdf" jsonschema_description:"With split: content types, one of which a part has to have, such as application/pdf or image/*."`
	PartMinSize int64    `json:"part_min_size" jsonschema:"minimum=0,default=0" jsonschema_description:"With split: size in bytes of the smallest parts that are taken, which leaves out the logos of signatures."`
	PartMaxSize int64    `json:"part_max_size" jsonschema:"minimum=0,default=0" jsonschema_description:"With split: size in bytes of the largest parts that are taken. 0: any size."`
	Unmatched   string   `json:"unmatched" jsonschema:"enum=suspend,enum=deliver,enum=leave,default=suspend" jsonschema_description:"With split: what becomes of a mail of which no part is wanted: suspend it for somebody to decide, deliver it whole, or leave it where it is."`
	BodyIndex   int      `json:"body_index" jsonschema:"minimum=0,default=0" jsonschema_description:"With content: parts or body, which part is the body: the first, second, ... of those that body_type names, or of all. 0: the first of body_type, or without one the part that is described as body, else the first text/xml, text/plain, other text, or part."`
	BodyType    string   `json:"body_type,omitempty" jsonschema:"example=text/xml" jsonschema_description:"With content: parts or body, the content type that the body has to have, such as text/xml or text/*. A mail without one is suspended."`
	TextCharset string   `json:"text_charset" jsonschema:"enum=keep,enum=utf-8,default=keep" jsonschema_description:"Charset of parts that are text: keep it, or convert it to utf-8. XML names its own charset and is never converted."`
}

// Problems returns what the schema cannot say; content is the property of that name.
func (d Division) Problems(content string) []error {
	d.Split, d.Unmatched, d.TextCharset = cmp.Or(d.Split, SplitNone), cmp.Or(d.Unmatched, UnmatchedSuspend), cmp.Or(d.TextCharset, CharsetKeep)
	errs := []error{
		OneOf("content", content, ContentRaw, ContentParts, ContentBody),
		OneOf("split", d.Split, SplitNone, SplitAttachments, SplitParts),
		OneOf("unmatched", d.Unmatched, UnmatchedSuspend, UnmatchedDeliver, UnmatchedLeave),
		OneOf("text_charset", d.TextCharset, CharsetKeep, CharsetUTF8),
	}
	divided, apart := d.Split != SplitNone, content != ContentRaw
	if divided && apart {
		errs = append(errs, Problem("content", "has no effect with split: %s, whose messages are one part each; leave it out", d.Split))
	}
	for _, p := range []struct {
		name      string
		set, used bool
		wants     string
	}{
		{"part_names", len(d.PartNames) > 0, divided, "split: attachments or parts"},
		{"part_types", len(d.PartTypes) > 0, divided, "split: attachments or parts"},
		{"part_min_size", d.PartMinSize > 0, divided, "split: attachments or parts"},
		{"part_max_size", d.PartMaxSize > 0, divided, "split: attachments or parts"},
		{"unmatched", d.Unmatched != UnmatchedSuspend, divided, "split: attachments or parts"},
		{"body_index", d.BodyIndex > 0, apart, "content: parts or body"},
		{"body_type", d.BodyType != "", apart, "content: parts or body"},
		{"text_charset", d.TextCharset == CharsetUTF8, divided || apart, "split, or content: parts or body"},
	} {
		if p.set && !p.used {
			errs = append(errs, Problem(p.name, "has no effect without %s", p.wants))
		}
	}
	for i, pattern := range d.PartNames {
		if _, err := path.Match(pattern, ""); err != nil || pattern == "" {
			errs = append(errs, Problem(fmt.Sprintf("part_names.%d", i), "%q is not a pattern: it is empty, or has a [ without ]", pattern))
		}
	}
	for i, mediaType := range d.PartTypes {
		if !isMediaType(mediaType) {
			errs = append(errs, Problem(fmt.Sprintf("part_types.%d", i), "%q is no content type; want one such as application/pdf or image/*", mediaType))
		}
	}
	if d.BodyType != "" && !isMediaType(d.BodyType) {
		errs = append(errs, Problem("body_type", "%q is no content type; want one such as text/xml or text/*", d.BodyType))
	}
	if d.PartMaxSize > 0 && d.PartMinSize > d.PartMaxSize {
		errs = append(errs, Problem("part_min_size", "is more than part_max_size"))
	}
	return errs
}

func isMediaType(s string) bool {
	family, kind, found := strings.Cut(s, "/")
	return found && family != "" && kind != "" && !strings.ContainsAny(s, " ;,") && !strings.Contains(kind, "/")
}

// isOfType compares a part's type with one such as image/* or text/xml.
func isOfType(mediaType, wanted string) bool {
	wanted = strings.ToLower(wanted)
	if family, any := strings.CutSuffix(wanted, "/*"); any {
		return strings.HasPrefix(mediaType, family+"/")
	}
	return mediaType == wanted
}

// dropReason returns why a part does not become a message of its own, or "" if it does.
func (d Division) dropReason(p parts.Part) string {
	matches := func(wanted []string, fits func(string) bool) bool {
		return len(wanted) == 0 || slices.ContainsFunc(wanted, fits)
	}
	fitsName := func(pattern string) bool {
		fits, _ := path.Match(strings.ToLower(pattern), strings.ToLower(fileName(p.Name)))
		return fits
	}
	attachments := d.Split == SplitAttachments
	switch {
	case attachments && p.Shown && strings.HasPrefix(p.MediaType, "image/"):
		return "inline image"
	case attachments && p.Shown:
		return "mail signature"
	case attachments && p.Prose && !p.Attached && p.Name == "":
		return "mail text"
	case !matches(d.PartNames, fitsName):
		return "part_names"
	case !matches(d.PartTypes, func(wanted string) bool { return isOfType(p.MediaType, wanted) }):
		return "part_types"
	case p.Size < d.PartMinSize:
		return "part_min_size"
	case d.PartMaxSize > 0 && p.Size > d.PartMaxSize:
		return "part_max_size"
	}
	return ""
}

// droppedMax limits mail.dropped_parts to what the history stores of one property.
const droppedMax = 2000

// dropped describes each part that does not become a message.
func (d Division) dropped(all []parts.Part) (list []string) {
	for i, p := range all {
		if why := d.dropReason(p); why != "" {
			list = append(list, fmt.Sprintf("%d %s (%d bytes): %s", i+1, parts.OneLine(cmp.Or(p.Name, p.MediaType)), p.Size, why))
		}
	}
	return list
}

// body chooses the body as BizTalk's POP3 adapter does. When it is told nothing, that is the
// first part described as "body", else the first text/xml, else the first text/plain, else the
// first text, else the first part.
func (d Division) body(all []parts.Part) (int, error) {
	if d.BodyType != "" || d.BodyIndex > 0 {
		left := max(d.BodyIndex, 1)
		for i, p := range all {
			if d.BodyType != "" && !isOfType(p.MediaType, d.BodyType) {
				continue
			}
			if left--; left == 0 {
				return i, nil
			}
		}
		what := "parts"
		if d.BodyType != "" {
			what = "parts of type " + d.BodyType
		}
		return 0, fmt.Errorf("the mail has %d %s, and the body is to be number %d of them", max(d.BodyIndex, 1)-left, what, max(d.BodyIndex, 1))
	}
	for _, fits := range []func(parts.Part) bool{
		func(p parts.Part) bool { return p.Body },
		func(p parts.Part) bool { return p.MediaType == "text/xml" },
		func(p parts.Part) bool { return p.MediaType == "text/plain" && !p.Attached },
		func(p parts.Part) bool { return p.MediaType == "text/plain" },
		func(p parts.Part) bool { return strings.HasPrefix(p.MediaType, "text/") },
	} {
		for i, p := range all {
			if fits(p) {
				return i, nil
			}
		}
	}
	return 0, nil
}
