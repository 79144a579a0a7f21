package mail

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/filename"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
	"github.com/fairlead-io/fairlead/sdk"
)

// Values of the split property.
const (
	SplitNone        = "none"
	SplitAttachments = "attachments"
	SplitParts       = "parts"
)

// Values of the unmatched property.
const (
	UnmatchedSuspend = "suspend"
	UnmatchedDeliver = "deliver"
	UnmatchedLeave   = "leave"
)

// Values of the unpack property.
const (
	UnpackSkipped = "skipped"
	UnpackAll     = "all"
)

// Values of the text_charset property.
const (
	CharsetKeep = "keep"
	CharsetUTF8 = "utf-8"
)

// PartOptions holds the properties that control which parts of an email become messages, and how.
type PartOptions struct {
	Split        string   `json:"split" jsonschema:"enum=none,enum=attachments,enum=parts,default=none" jsonschema_description:"Deliver each attachment (attachments) or each MIME part (parts) as a separate single-part message. The email is settled once all of them are delivered. With none, each email is one message."`
	PartNames    []string `json:"part_names,omitempty" jsonschema:"example=*.pdf" jsonschema_description:"Deliver only parts whose file name matches one of these patterns, such as *.pdf. Matching ignores case. A PDF also matches as if its name ended in .pdf, and an XML, JSON, CSV, EDI or ZIP attachment without an extension as if it had one. Requires split. Default: any name."`
	PartTypes    []string `json:"part_types,omitempty" jsonschema:"example=application/pdf" jsonschema_description:"Deliver only parts that have one of these content types, such as application/pdf or image/*. Requires split. Default: any type."`
	PartMinSize  int64    `json:"part_min_size" jsonschema:"minimum=0,default=0" jsonschema_description:"Minimum size of a part to deliver, in bytes. Useful for skipping logos in signatures. Requires split."`
	PartMaxSize  int64    `json:"part_max_size" jsonschema:"minimum=0,default=0" jsonschema_description:"Maximum size of a part to deliver, in bytes. 0 means no limit. Requires split."`
	DiscardParts []string `json:"discard_parts,omitempty" jsonschema:"example=*.vcf" jsonschema_description:"Patterns for the file names of undelivered attachments that may be deleted with their email, or * for all. Any other attachment that the part filters or content: body skip is suspended, which keeps the email. Applies only if the location deletes emails."`
	Unmatched    string   `json:"unmatched" jsonschema:"enum=suspend,enum=deliver,enum=leave,default=suspend" jsonschema_description:"What to do with an email in which no part matches: suspend it for an operator, deliver it whole, or leave it in the mailbox. Requires split."`
	Unpack       string   `json:"unpack" jsonschema:"enum=skipped,enum=all,default=skipped" jsonschema_description:"Which containers (forwarded emails, winmail.dat and signed S/MIME) to search for parts: those that the part filters skip, or all. With skipped, a container that passes the filters is delivered as it is. Requires split."`
	BodyIndex    int      `json:"body_index" jsonschema:"minimum=0,default=0" jsonschema_description:"Position of the body among the parts that match body_type, or among all parts, counting from 1. 0 selects the first part that matches body_type or, without body_type, chooses automatically: the part described as body, then the first text/xml, text/plain or other text part, then the first part. Requires content: parts or body."`
	BodyType     string   `json:"body_type,omitempty" jsonschema:"example=text/xml" jsonschema_description:"Content type of the body, such as text/xml or text/*. An email without such a part is suspended. Requires content: parts or body."`
	TextCharset  string   `json:"text_charset" jsonschema:"enum=keep,enum=utf-8,default=keep" jsonschema_description:"Character set of text parts: keep the original, or convert to utf-8. XML declares its own encoding and is never converted. Requires split, or content: parts or body."`

	// Deletes is set by the adapter if no copy of an email remains once it is settled.
	Deletes bool `json:"-"`
}

// Problems returns the errors that the schema cannot express. content is the value of the
// content property.
func (d PartOptions) Problems(content string) []error {
	d.Split, d.Unmatched, d.TextCharset = cmp.Or(d.Split, SplitNone), cmp.Or(d.Unmatched, UnmatchedSuspend), cmp.Or(d.TextCharset, CharsetKeep)
	errs := []error{
		OneOf("unpack", cmp.Or(d.Unpack, UnpackSkipped), UnpackSkipped, UnpackAll),
		OneOf("content", content, ContentRaw, ContentParts, ContentBody),
		OneOf("split", d.Split, SplitNone, SplitAttachments, SplitParts),
		OneOf("unmatched", d.Unmatched, UnmatchedSuspend, UnmatchedDeliver, UnmatchedLeave),
		OneOf("text_charset", d.TextCharset, CharsetKeep, CharsetUTF8),
	}
	divided, apart := d.Split != SplitNone, content != ContentRaw
	if divided && apart {
		errs = append(errs, sdk.PropertyErrorf("content", "has no effect with split: %s, which produces single-part messages; remove it", d.Split))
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
		{"discard_parts", len(d.DiscardParts) > 0, divided || content == ContentBody, "split, or content: body"},
		{"unmatched", d.Unmatched != UnmatchedSuspend, divided, "split: attachments or parts"},
		{"unpack", d.Unpack == UnpackAll, divided, "split: attachments or parts"},
		{"body_index", d.BodyIndex > 0, apart, "content: parts or body"},
		{"body_type", d.BodyType != "", apart, "content: parts or body"},
		{"text_charset", d.TextCharset == CharsetUTF8, divided || apart, "split, or content: parts or body"},
	} {
		if p.set && !p.used {
			errs = append(errs, sdk.PropertyErrorf(p.name, "has no effect without %s", p.wants))
		}
	}
	errs = slices.Concat(errs, patternProblems("part_names", d.PartNames), patternProblems("discard_parts", d.DiscardParts))
	for i, mediaType := range d.PartTypes {
		if !isMediaType(mediaType) {
			errs = append(errs, sdk.PropertyErrorf(fmt.Sprintf("part_types.%d", i), "%q is not a valid content type, such as application/pdf or image/*", mediaType))
		}
	}
	if d.BodyType != "" && !isMediaType(d.BodyType) {
		errs = append(errs, sdk.PropertyErrorf("body_type", "%q is not a valid content type, such as text/xml or text/*", d.BodyType))
	}
	if d.PartMaxSize > 0 && d.PartMinSize > d.PartMaxSize {
		errs = append(errs, sdk.PropertyErrorf("part_min_size", "is greater than part_max_size"))
	}
	return errs
}

func patternProblems(property string, patterns []string) (errs []error) {
	for i, pattern := range patterns {
		if _, err := path.Match(pattern, ""); err != nil || pattern == "" {
			errs = append(errs, sdk.PropertyErrorf(fmt.Sprintf("%s.%d", property, i), "%q is not a valid pattern: it is empty or has an unclosed [", pattern))
		}
	}
	return errs
}

func isMediaType(s string) bool {
	family, kind, found := strings.Cut(s, "/")
	return found && family != "" && kind != "" && !strings.ContainsAny(s, " ;,") && !strings.Contains(kind, "/")
}

// isOfType matches a media type against a pattern such as image/* or text/xml.
func isOfType(mediaType, wanted string) bool {
	wanted = strings.ToLower(wanted)
	if family, any := strings.CutSuffix(wanted, "/*"); any {
		return strings.HasPrefix(mediaType, family+"/")
	}
	return mediaType == wanted
}

const droppedByType = "part_types"

// dropReason returns why a part does not become a message of its own, or "" if it does.
func (d PartOptions) dropReason(p parts.Part) string {
	fitsType := func(wanted string) bool {
		return isOfType(p.MediaType, wanted) || p.Guessed && p.MediaType == "text/xml" && isOfType("application/xml", wanted)
	}
	attachments := d.Split == SplitAttachments
	switch {
	case attachments && p.Shown && strings.HasPrefix(p.MediaType, "image/"):
		return "inline image"
	case attachments && p.Shown:
		return "mail signature"
	case attachments && p.ResourceFork:
		return "resource fork"
	case attachments && p.IsMailText():
		return "mail text"
	case len(d.PartNames) > 0 && !hasName(p, d.PartNames):
		return "part_names"
	case len(d.PartTypes) > 0 && !slices.ContainsFunc(d.PartTypes, fitsType):
		return droppedByType
	case p.Size < d.PartMinSize:
		return "part_min_size"
	case d.PartMaxSize > 0 && p.Size > d.PartMaxSize:
		return "part_max_size"
	}
	return ""
}

// hasName reports whether a part's file name matches one of the patterns.
func hasName(p parts.Part, patterns []string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		return slices.ContainsFunc(namesToMatch(p), func(name string) bool { return filename.Match(pattern, name, true) })
	})
}

// wouldLose reports whether skipping a part would destroy an attachment that the flow has not given up.
func (d PartOptions) wouldLose(p parts.Part) bool {
	isLogo := strings.HasPrefix(p.MediaType, "image/") && p.Size < d.PartMinSize
	if p.Shown || p.ResourceFork || p.IsMailText() || p.Size == 0 || isLogo {
		return false
	}
	return d.Deletes && !hasName(p, d.DiscardParts)
}

// body chooses the body the way BizTalk's POP3 adapter does. The default order of preference is
// the first part described as "body", the first text/xml, the first text/plain, the first other
// text, and the first part.
func (d PartOptions) body(all []parts.Part) (int, error) {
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
		return 0, fmt.Errorf("the email has %d %s, but the body is configured as number %d", max(d.BodyIndex, 1)-left, what, max(d.BodyIndex, 1))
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
