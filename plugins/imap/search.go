package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/emersion/go-imap/v2"

	"github.com/fairlead-io/fairlead/plugins/internal/mail/parts"
)

// Servers refuse parts of SEARCH, find nothing for non-ASCII text, or ignore criteria and return
// everything. The adapter therefore matches the sender and subject itself, and uses the server's
// search only to narrow the candidates.

// search finds the matching emails in the selected mailbox. It records its verdicts in matches.
func (s *source) search(se *session, matches map[ref]bool) ([]ref, error) {
	// A server may omit emails that it has not yet announced to this session.
	if err := se.client.Noop().Wait(); err != nil {
		return nil, err
	}
	done, err := s.progress.done(se, s.props.filter)
	if err != nil {
		return nil, err
	}
	criteria := s.props.criteria()
	if se.count() > fetchMax && len(done) > 0 && done[0].Start == 1 { // keeps the response short
		criteria.UID = []imap.UIDSet{{{Start: done[0].Stop + 1}}}
	}
	uids, err := se.find(criteria)
	if err != nil {
		return nil, err
	}
	uids = slices.DeleteFunc(uids, done.Contains)
	refs := make([]ref, len(uids))
	for i, uid := range uids {
		refs[i] = ref{se.mailbox, se.validity, uid}
	}
	if len(s.props.headerFilters()) == 0 {
		return refs, nil
	}
	if err := s.matchHeaders(se, refs); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(refs, func(r ref) bool {
		match, known := s.matches[r]
		if known {
			matches[r] = match
		} else if s.unmatchable == nil {
			s.unmatchable = fmt.Errorf("cannot apply search_from and search_subject to UID %d in mailbox %s, because the server sends no header; "+
				"move the email with a mail client", r.uid, r.mailbox)
		}
		return !match
	}), nil
}

func (p filter) criteria() imap.SearchCriteria {
	criteria := imap.SearchCriteria{NotFlag: []imap.Flag{imap.FlagDeleted}}
	if p.Search == searchUnseen {
		criteria.NotFlag = append(criteria.NotFlag, imap.FlagSeen)
	}
	if p.SearchFlag != "" {
		criteria.Flag = []imap.Flag{imap.Flag(p.SearchFlag)}
	}
	if p.SearchDays > 0 {
		criteria.Since = time.Now().AddDate(0, 0, -p.SearchDays)
	}
	criteria.Header = slices.DeleteFunc(p.headerFilters(), func(h imap.SearchCriteriaHeaderField) bool {
		return strings.ContainsFunc(h.Value, func(r rune) bool { return r > '~' })
	})
	return criteria
}

func (p filter) headerFilters() []imap.SearchCriteriaHeaderField {
	all := []imap.SearchCriteriaHeaderField{{Key: "From", Value: p.SearchFrom}, {Key: "Subject", Value: p.SearchSubject}}
	return slices.DeleteFunc(all, func(h imap.SearchCriteriaHeaderField) bool { return h.Value == "" })
}

// find returns the emails that match the flags, date and UIDs of criteria. It may ignore the
// header criteria.
func (se *session) find(criteria imap.SearchCriteria) ([]imap.UID, error) {
	found, err := se.client.UIDSearch(&criteria, nil).Wait()
	switch {
	case err == nil:
		return found.AllUIDs(), nil
	case !isServerReply(err) || isOverload(err) || isLostLogin(err):
		return nil, err
	case len(criteria.Header) > 0: // also after UNAVAILABLE, which some servers answer to every text search
		criteria.Header = nil
		return se.find(criteria)
	case isTemporary(err):
		return nil, err
	}
	return se.scan(criteria)
}

// scan replaces SEARCH by fetching the flags of every email.
func (se *session) scan(criteria imap.SearchCriteria) ([]imap.UID, error) {
	set := imap.UIDSet{{Start: 1, Stop: 0}}
	if len(criteria.UID) > 0 {
		set = criteria.UID[0]
	}
	mails, err := se.client.Fetch(set, &imap.FetchOptions{UID: true, Flags: true, InternalDate: !criteria.Since.IsZero()}).Collect()
	if err == nil && len(mails) == 0 && len(criteria.UID) == 0 && se.count() > 0 {
		err = errors.New("the response is empty")
	}
	if err != nil {
		return nil, fmt.Errorf("fetch flags, because the server refuses SEARCH: %w", err)
	}
	var uids []imap.UID
	for _, m := range mails {
		has := func(flag imap.Flag) bool { return hasFlag(m.Flags, flag) }
		lacks := func(flag imap.Flag) bool { return !has(flag) }
		old := m.InternalDate.Format(time.DateOnly) < criteria.Since.Format(time.DateOnly) // SINCE ignores the time and zone
		if !old && !slices.ContainsFunc(criteria.NotFlag, has) && !slices.ContainsFunc(criteria.Flag, lacks) {
			uids = append(uids, m.UID)
		}
	}
	slices.Sort(uids)
	return uids, nil
}

// exists reports whether the selected mailbox still has any of the emails, not marked as deleted.
func (se *session) exists(uids ...imap.UID) (bool, error) {
	if err := se.client.Noop().Wait(); err != nil {
		return false, err
	}
	set := imap.UIDSetNum(uids...)
	found, err := se.find(imap.SearchCriteria{UID: []imap.UIDSet{set}, NotFlag: []imap.Flag{imap.FlagDeleted}})
	return slices.ContainsFunc(found, set.Contains), err
}

// matchHeaders adds the emails that it has not seen before to s.matches.
func (s *source) matchHeaders(se *session, refs []ref) error {
	var unknown []imap.UID
	for _, r := range refs {
		if _, known := s.matches[r]; !known {
			unknown = append(unknown, r.uid)
		}
	}
	section := &imap.FetchItemBodySection{Specifier: imap.PartSpecifierHeader, HeaderFields: []string{"From", "Subject"}, Peek: true}
	for some := range slices.Chunk(unknown, fetchMax) {
		mails, err := se.client.Fetch(imap.UIDSetNum(some...), &imap.FetchOptions{UID: true, BodySection: []*imap.FetchItemBodySection{section}}).Collect()
		if err != nil && (!isServerReply(err) || isServerTrouble(err)) {
			return err
		}
		for _, m := range mails {
			if len(m.BodySection) > 0 && len(m.BodySection[0].Bytes) > 0 {
				s.matches[ref{se.mailbox, se.validity, m.UID}] = s.props.matchesHeader(parts.ParseHeader(m.BodySection[0].Bytes))
			}
		}
	}
	return nil
}

func (p filter) matchesHeader(header parts.Header) bool {
	for _, filter := range p.headerFilters() {
		if !strings.Contains(strings.ToLower(parts.Text(header.Get(filter.Key))), strings.ToLower(filter.Value)) {
			return false
		}
	}
	return true
}
