package main

import (
	"fmt"
	"iter"

	"github.com/emersion/go-imap/v2"

	"github.com/fairlead-io/fairlead/sdk"
)

const reasonOpened = "opened in another mail client; mark it as unread, set search: all to receive such emails, or set search: unseen to ignore them"

// findOpened adds the selected mailbox's emails to s.opened, unless the user has chosen a search. If
// delivered emails leave the mailbox, a seen one that is still there has not been delivered.
func (s *source) findOpened(se *session, matches map[ref]bool) error {
	removes := s.props.AfterDelivery == afterDelete || s.props.AfterDelivery == afterMove
	if !removes || !s.props.SearchUnset {
		return nil
	}
	criteria := s.props.criteria()
	criteria.NotFlag = []imap.Flag{imap.FlagDeleted}
	criteria.Flag = append(criteria.Flag, imap.FlagSeen)
	unmatchable := s.unmatchable
	refs, err := s.search(se, criteria, matches)
	s.unmatchable = unmatchable // these emails are skipped anyway
	s.opened = append(s.opened, refs...)
	if isServerReply(err) {
		return nil // the listing is valid without this report
	}
	return err
}

// Omitted implements [sdk.Omitter].
func (s *source) Omitted() iter.Seq[sdk.Omission] {
	return func(yield func(sdk.Omission) bool) {
		for _, r := range s.opened {
			if !yield(sdk.Omission{Name: fmt.Sprintf("UID %d in %s", r.uid, r.mailbox), Code: "opened", Reason: reasonOpened}) {
				return
			}
		}
	}
}
