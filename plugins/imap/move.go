package main

import (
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
	if s.copied[r] {
		return nil // the server kept the original, and another MOVE would add another copy
	}
	err := se.withMailbox(s.props.MoveTo, func() error {
		_, err := se.client.Move(imap.UIDSetNum(r.uid), s.props.MoveTo).Wait()
		return err
	})
	if err == nil {
		s.copied[r] = true
	}
	return err
}

// withMailbox runs do. If the mailbox is missing, it creates the mailbox and retries. Not every
// server reports that with TRYCREATE.
func (se *session) withMailbox(mailbox string, do func() error) error {
	err := do()
	if !isServerReply(err) || isServerTrouble(err) {
		return err
	}
	switch createErr := se.client.Create(mailbox, nil).Wait(); {
	case createErr == nil:
		return do()
	case hasCode(err, imap.ResponseCodeTryCreate) || !isServerReply(createErr):
		return fmt.Errorf("create mailbox %s: %w", mailbox, createErr)
	}
	return fmt.Errorf("%w; check the mailbox's rights and its full name, which may need a prefix such as INBOX. or INBOX/", err)
}
