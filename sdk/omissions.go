package sdk

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Omission describes an entry at the source that List skipped.
type Omission struct {
	// Name is the name by which users know the entry, such as the file's path.
	Name string
	// Reason explains why the entry was skipped. Use identical text for the same reason.
	Reason string
	// Unwanted means that the location's settings exclude the entry permanently, for example by
	// a pattern. Other entries are expected to become items, and raise an alert if they stay too
	// long.
	Unwanted bool
	// Code identifies the reason for scripts, as in "too-large". It is optional.
	Code string
}

// Unmatched is the code of an unwanted [Omission] that a pattern passes over, and that the user has not
// excluded explicitly. Such an entry raises an alert if it is new and stays too long.
const Unmatched = reasons.Unmatched

// Omitter is a [PolledSource] that reports the entries that List skips, so that nothing stays at
// the source unnoticed. The SDK reports items held back by StableFor on its own.
type Omitter interface {
	PolledSource
	// Omitted yields the entries that the latest List skipped. It is called after each
	// successful List, and never concurrently with List.
	Omitted() iter.Seq[Omission]
}

const (
	// Limits on the entries per listing, the names per reason, and the number of reasons.
	maxOmissions     = 10_000
	maxOmittedNames  = 3
	maxOmittedGroups = 20
	// maxNameBytes limits the names in one report.
	maxNameBytes = 2 << 20
)

// omissions tracks the entries that a location skips. It tracks them by name, because a file
// whose modification time keeps changing gets a new key in every listing, yet has been waiting
// since its name first appeared.
type omissions struct {
	since    map[string]time.Time
	reported *adapterpb.LeftOut
}

// next adds the omissions of one listing. It returns the report for the runtime, or nil if
// nothing has changed.
func (o *omissions) next(location string, omitted []Omission, now time.Time) *adapterpb.LeftOut {
	since := make(map[string]time.Time, len(omitted))
	groups := map[string]*adapterpb.LeftOut_Group{}
	m := &adapterpb.LeftOut{Location: location}
	nameBytes := 0
	for _, x := range omitted {
		nameBytes += len(x.Name)
		if at, known := o.since[x.Name]; known {
			since[x.Name] = at
		} else {
			since[x.Name] = now
		}
	}
	complete := len(omitted) < maxOmissions && nameBytes <= maxNameBytes
	// Sort oldest first, because only the first few names per reason are reported.
	slices.SortStableFunc(omitted, func(a, b Omission) int {
		return cmp.Or(since[a.Name].Compare(since[b.Name]), strings.Compare(a.Name, b.Name))
	})
	for _, x := range omitted {
		g := groups[x.Reason]
		if g == nil {
			if len(groups) == maxOmittedGroups {
				continue
			}
			g = &adapterpb.LeftOut_Group{Reason: sanitize(x.Reason), SinceMs: since[x.Name].UnixMilli(), Unwanted: x.Unwanted}
			g.Code = sanitize(cmp.Or(x.Code, reasons.Other))
			groups[x.Reason] = g
			m.Groups = append(m.Groups, g)
		}
		g.Count++
		if complete {
			g.AllNames = append(g.AllNames, sanitize(x.Name))
		}
		if len(g.Names) < maxOmittedNames {
			g.Names = append(g.Names, sanitize(x.Name))
		}
	}
	first := o.since == nil
	o.since = since
	neverOmitted := o.reported == nil && len(m.Groups) == 0
	if neverOmitted || proto.Equal(m, o.reported) {
		return nil
	}
	o.reported = m
	return &adapterpb.LeftOut{Location: location, Groups: m.GetGroups(), First: first}
}

// reportOmissions sends the runtime the entries missing from the latest listing: those that the
// source skipped and those that are held back.
func (l *polled) reportOmissions(held []Item) {
	omitted := make([]Omission, 0, len(held))
	for _, it := range held[:min(len(held), maxOmissions)] {
		omitted = append(omitted, Omission{Name: commonName(it), Code: reasons.Unstable, Reason: reasons.UnstableText(it.StableFor)})
	}
	if src, ok := l.src.(Omitter); ok {
		_ = l.recoverPanic("list skipped entries", func() error {
			for x := range src.Omitted() {
				if len(omitted) == maxOmissions {
					break
				}
				omitted = append(omitted, x)
			}
			return nil
		})
	}
	if m := l.omissions.next(l.name, omitted, time.Now()); m != nil {
		l.emit(&adapterpb.FromAdapter{Kind: &adapterpb.FromAdapter_LeftOut{LeftOut: m}})
	}
}

// commonName returns the name that all versions of an item share: the path or name in its
// context, or else its key.
func commonName(it Item) string {
	for _, suffix := range []string{".path", ".name"} {
		for property, value := range it.Context {
			if strings.HasSuffix(property, suffix) && value != "" {
				return value
			}
		}
	}
	return it.Key
}
