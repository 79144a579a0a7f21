package main

import (
	"errors"
	"fmt"

	"github.com/emersion/go-imap/v2"
)

// copy copies an email to another mailbox, unless an earlier attempt already did. It creates the
// mailbox if necessary.
func (s *source) copy(se *session, r ref, to string) error {
	if s.copied[r] {
		return nil
	}
	err := se.withMailbox(to, func() error {
		_, err := se.client.Copy(imap.UIDSetNum(r.uid), to).Wait()
		return err
	})
	if err == nil {
		s.copied[r] = true
	}
	return err
}

// move moves an email to the move_to mailbox. If the server lacks MOVE (RFC 6851), it copies and
// then deletes, so a connection failure in between leaves both emails.
func (s *source) move(se *session, r ref) error {
	if !se.client.Caps().Has(imap.CapMove) {
		if err := s.copy(se, r, s.props.MoveTo); err != nil {
			return err
		}
		return s.remove(se, r.uid)
	}
	return se.withMailbox(s.props.MoveTo, func() error {
		_, err := se.client.Move(imap.UIDSetNum(r.uid), s.props.MoveTo).Wait()
		return err
	})
}

// withMailbox runs do. If the server reports that the mailbox is missing, it creates the mailbox
// and retries.
func (se *session) withMailbox(mailbox string, do func() error) error {
	err := do()
	var missing *imap.Error
	if !errors.As(err, &missing) || missing.Code != imap.ResponseCodeTryCreate {
		return err
	}
	if err := se.client.Create(mailbox, nil).Wait(); err != nil {
		return fmt.Errorf("create mailbox %s: %w", mailbox, err)
	}
	return do()
}
