package mail

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
	"github.com/fairlead-io/fairlead/sdk"
)

// Part numbers are item keys, so they must never change. The email's own parts are numbered from 1,
// whether or not they are containers, and the parts inside part 2 are 2.1, 2.2 and so on. By
// default, a container that the filters select is delivered as it is. Earlier versions did the
// same, so an email that they partly delivered is not delivered again in another form.

// Limits per email on unpacking: levels of containers, parts inside them, and their total size.
const (
	nestingMax    = 8
	innerPartsMax = 1000
	unpackedMax   = 1 << 30
)

// leaf is a part of an email, at any depth, and the decision about it.
type leaf struct {
	mail   *parts.Mail // the email or container that holds the part
	index  int
	number string
	name   string // unique within the email
	// dropped is the reason why the part is not delivered. If it is empty, the part is an item.
	dropped string
	// blocked is the reason why the item is suspended, which keeps the email in the mailbox.
	blocked error
}

func (l *leaf) part() parts.Part { return l.mail.Parts[l.index] }

func (l *leaf) label() string {
	return l.number + " " + plaintext.Cut(plaintext.OneLine(cmp.Or(l.part().Name, l.part().MediaType)), nameMax)
}

// selection holds the decisions about all parts of an email.
type selection struct {
	items, dropped []*leaf
	// strayText is set if the email or a container has text outside its parts.
	strayText bool
}

// selector applies the options to one email.
type selector struct {
	PartOptions
	scratch   parts.Scratch
	inner     int   // parts found inside containers
	unpacked  int64 // bytes of containers
	strayText bool
}

// selectParts decides which parts become items. It fails if one of those cannot be decoded, or if the
// local disk fails.
func (d PartOptions) selectParts(m *parts.Mail, scratch parts.Scratch) (selection, error) {
	selected := func(p parts.Part) bool { return d.dropReason(p) == "" }
	if d.Unmatched == UnmatchedDeliver && d.Unpack != UnpackAll && !slices.ContainsFunc(m.Parts, selected) {
		return selection{}, nil // the whole email is delivered, including its containers
	}
	s := &selector{PartOptions: d, scratch: scratch}
	all, err := s.walk(m, "", 0)
	if err != nil {
		return selection{}, err
	}
	nameParts(m, all)
	if slices.ContainsFunc(all, func(l *leaf) bool { return l.dropped == "" }) { // otherwise unmatched applies
		d.blockLosses(all)
	}
	out := selection{strayText: s.strayText}
	for _, l := range all {
		if l.dropped == "" {
			out.items = append(out.items, l)
		} else {
			out.dropped = append(out.dropped, l)
		}
	}
	return out, nil
}

// blockLosses suspends the attachments that would be deleted with the email.
func (d PartOptions) blockLosses(all []*leaf) {
	for _, l := range all {
		if l.dropped == "" || l.dropped == droppedUnpacked || !d.wouldLose(l.part()) {
			continue
		}
		l.blocked = fmt.Errorf("%s skips this attachment, so the email is not deleted; change %[1]s and resume this message, "+
			"or discard it; to delete such attachments from now on, also list them in discard_parts", l.dropped)
		l.dropped = ""
		if l.name == "" { // named last, so that it renames no delivered part
			l.name = uniqueName(l, map[string]bool{})
		}
	}
}

const droppedUnpacked = "unpacked container"

func (s *selector) walk(m *parts.Mail, prefix string, depth int) (all []*leaf, err error) {
	s.strayText = s.strayText || m.StrayText
	for i, p := range m.Parts {
		l := &leaf{mail: m, index: i, number: prefix + strconv.Itoa(i+1), dropped: s.dropReason(p)}
		var inside []*leaf
		switch {
		case p.Err != nil && l.dropped == "":
			return nil, p.Err
		case p.Missing && l.dropped == "":
			l.blocked = errors.New("winmail.dat has only a link to this file; ask the sender to attach it, then discard this message")
		case l.dropped == droppedByType && p.Guessed && p.MediaType == parts.UnknownType && !p.IsContainer():
			l.dropped, l.blocked = "", errors.New("the file has no content type to compare with part_types; use part_names instead and resume this message, or discard it")
		case p.Missing:
		case l.dropped != "", s.Unpack == UnpackAll && p.IsContainer():
			if inside, err = s.lookInside(l, depth); err != nil {
				return nil, err
			}
		}
		all = append(append(all, l), inside...)
	}
	return all, nil
}

// lookInside returns the parts inside l, and revises the decision about l.
func (s *selector) lookInside(l *leaf, depth int) ([]*leaf, error) {
	inner, err := s.unpack(l, depth)
	switch {
	case isDiskError(err):
		return nil, err
	case err != nil && l.dropped != "":
		l.dropped = ""
		l.blocked = fmt.Errorf("it may contain wanted files but cannot be unpacked: %w; "+
			"save it with a mail client and discard this message, or change the part filters to include it and resume", err)
		return nil, nil
	case inner == nil:
		return nil, nil
	}
	inside, err := s.walk(inner, l.number+".", depth+1)
	if l.dropped == "" && !slices.ContainsFunc(inside, func(l *leaf) bool { return l.dropped == "" }) {
		return nil, err // nothing would replace the container
	}
	if l.part().IsContainer() {
		l.dropped = droppedUnpacked
	}
	return inside, err
}

func (s *selector) unpack(l *leaf, depth int) (*parts.Mail, error) {
	if p := l.part(); p.IsContainer() {
		if depth >= nestingMax {
			return nil, fmt.Errorf("containers are nested more than %d deep", nestingMax)
		}
		if s.unpacked += p.Size; s.unpacked > unpackedMax {
			return nil, fmt.Errorf("the email's containers exceed %d MiB", unpackedMax>>20)
		}
	}
	inner, err := l.mail.Unpack(l.index, s.scratch)
	if err != nil || inner == nil {
		return nil, err
	}
	if s.inner += len(inner.Parts); s.inner > innerPartsMax {
		return nil, fmt.Errorf("the email's containers have more than %d parts", innerPartsMax)
	}
	return inner, nil
}

// isDiskError distinguishes a failure of the temporary file from a malformed email.
func isDiskError(err error) bool {
	var pathErr *fs.PathError
	return errors.As(err, &pathErr)
}

// droppedMax limits mail.dropped_parts to what the history stores of one property.
const droppedMax = 2000

// summary describes each dropped part for mail.dropped_parts.
func (s selection) summary() (list []string) {
	for _, l := range s.dropped {
		list = append(list, fmt.Sprintf("%s (%d bytes): %s", l.label(), l.part().Size, l.dropped))
	}
	return list
}

// repeatedDropsMax is the number of dropped parts up to which every message of an email records
// them. Above it only the first does, or the history would grow quadratically.
const repeatedDropsMax = 20

// droppedWith returns the dropped parts to record in the history of an item.
func (s selection) droppedWith(item *leaf) (all []sdk.Dropped) {
	first := slices.IndexFunc(s.items, func(l *leaf) bool { return l.blocked == nil })
	if len(s.dropped) > repeatedDropsMax && item != s.items[first] {
		return nil
	}
	for _, l := range s.dropped {
		all = append(all, sdk.Dropped{Name: "part " + l.label(), Reason: l.dropped})
	}
	if s.strayText {
		all = append(all, droppedStrayText)
	}
	return all
}

var droppedStrayText = sdk.Dropped{Name: "trailing text", Reason: "not part of any MIME part"}
