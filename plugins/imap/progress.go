package main

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/emersion/go-imap/v2"

	"github.com/fairlead-io/fairlead/plugins/internal/mail"
)

// compactAbove is the number of UID ranges from which the gaps of deleted emails are closed.
const compactAbove = 1000

// progress records which emails are not new to a location with after_delivery: mark. \Seen cannot
// tell, because users set and clear it too. The source's connection semaphore guards it.
type progress struct {
	store mail.Checkpointer // nil while the endpoint is examined
	warn  func(code, text string)

	mailboxes map[string]*mailboxProgress // nil until loaded
	unsaved   bool
}

type mailboxProgress struct {
	Validity uint32 `json:"validity"`
	Filter   filter `json:"filter"`
	// Done holds the emails that are delivered, or were already seen when Filter took effect.
	Done uidRanges `json:"done"`

	compacted int // the number of ranges after the last compaction
}

func (p *progress) load(ctx context.Context) (err error) {
	if p == nil || p.mailboxes != nil {
		return nil
	}
	var data []byte
	if p.store != nil {
		data, err = p.store.LoadCheckpoint(ctx)
	}
	mailboxes := map[string]*mailboxProgress{}
	if err == nil && len(data) > 0 && !mail.IsIndex(data) { // an index is left from after_delivery: keep
		err = json.Unmarshal(data, &mailboxes)
	}
	if err != nil {
		return fmt.Errorf("load the list of delivered emails: %w", err)
	}
	p.mailboxes = mailboxes
	return nil
}

// save must succeed before a listing omits an email, or the next owner would deliver it again.
func (p *progress) save(ctx context.Context) error {
	if p == nil || p.store == nil || !p.unsaved {
		return nil
	}
	data, err := json.Marshal(p.mailboxes)
	if err == nil {
		err = p.store.SaveCheckpoint(ctx, data)
	}
	if err != nil {
		return fmt.Errorf("save the list of delivered emails: %w", err)
	}
	p.unsaved = false
	return nil
}

// done returns the emails of the selected mailbox that a listing must omit.
func (p *progress) done(se *session, f filter) (imap.UIDSet, error) {
	if p == nil {
		return nil, nil
	}
	m := p.mailboxes[se.mailbox]
	if m == nil || m.Validity != se.validity || m.Filter != f {
		if err := p.start(se, f); err != nil {
			return nil, err
		}
		m = p.mailboxes[se.mailbox]
	}
	if len(m.Done.UIDSet) > 2*m.compacted+compactAbove {
		existing, err := se.find(imap.SearchCriteria{})
		if err != nil {
			return nil, err
		}
		m.Done.fill(0, existing)
		m.compacted = len(m.Done.UIDSet)
		p.unsaved = true
	}
	if f.Search == searchUnseen {
		return nil, nil
	}
	return m.Done.UIDSet, nil
}

// start counts the seen emails as done, so that neither a new location nor a wider filter delivers
// years of read mail. Emails that the previous filter was still to deliver stay new.
func (p *progress) start(se *session, f filter) error {
	seen, err := se.find(imap.SearchCriteria{Flag: []imap.Flag{imap.FlagSeen}})
	if err != nil {
		return err
	}
	fresh, err := se.find(imap.SearchCriteria{NotFlag: []imap.Flag{imap.FlagSeen}})
	if err != nil {
		return err
	}
	next := &mailboxProgress{Validity: se.validity, Filter: f}
	switch before := p.mailboxes[se.mailbox]; {
	case before == nil:
	case before.Validity == se.validity:
		waiting, err := se.find(before.Filter.criteria())
		if err != nil {
			return err
		}
		fresh = append(fresh, waiting...)
		next.Done = before.Done
	case len(seen) > 0 && f.Search != searchUnseen:
		p.warn("renumbered:"+se.mailbox, fmt.Sprintf("%s: the server has renumbered mailbox %s, so its %d opened emails count as delivered; "+
			"check whether one of them arrived since the last poll", time.Now().UTC().Format(time.RFC3339), se.mailbox, len(seen)))
	}
	next.Done.fill(slices.Max(append(seen, 0)), fresh)
	p.mailboxes[se.mailbox] = next
	p.unsaved = true
	return nil
}

// add records delivered emails.
func (p *progress) add(ctx context.Context, refs []ref) error {
	if p == nil {
		return nil
	}
	for _, r := range refs {
		if m := p.mailboxes[r.mailbox]; m != nil && m.Validity == r.validity {
			m.Done.AddNum(r.uid)
			p.unsaved = true
		}
	}
	return p.save(ctx)
}
