package main

import (
	"fmt"

	"github.com/emersion/go-imap/v2"
)

// copy copies emails to another mailbox.
func (s *source) copy(se *session, uids []imap.UID, to string) error {
	return s.fileOnce(se, uids, to, func(set imap.UIDSet) error {
		_, err := se.client.Copy(set, to).Wait()
		return err
	})
}

// move moves emails to the move_to mailbox. If the server lacks MOVE, it copies and then deletes, so a
// connection failure in between leaves both emails.
func (s *source) move(se *session, uids []imap.UID) error {
	if !se.moves {
		if err := s.copy(se, uids, s.props.MoveTo); err != nil {
			return err
		}
		return s.remove(se, uids)
	}
	return s.fileOnce(se, uids, s.props.MoveTo, func(set imap.UIDSet) error {
		_, err := se.client.Move(set, s.props.MoveTo).Wait()
		return err
	})
}

// fileOnce runs a COPY or MOVE for the emails that no earlier attempt has put into the mailbox. Some
// servers keep the original after a MOVE, and each repeat would add a copy.
func (s *source) fileOnce(se *session, uids []imap.UID, to string, command func(imap.UIDSet) error) error {
	var set imap.UIDSet
	for _, uid := range uids {
		if !s.copied[ref{se.mailbox, se.validity, uid}] {
			set.AddNum(uid)
		}
	}
	if len(set) == 0 {
		return nil
	}
	if err := se.withMailbox(to, func() error { return command(set) }); err != nil {
		return err
	}
	for _, uid := range uids {
		s.copied[ref{se.mailbox, se.validity, uid}] = true
	}
	return nil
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
