package main

import (
	"fmt"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"
)

// doneFlag is the keyword set on delivered emails that are being deleted. If the connection
// fails before the expunge, it distinguishes them from emails that other clients marked as
// deleted.
const doneFlag = imap.Flag("$FairleadDelivered")

// markDeleted marks an email as deleted, and adds doneFlag if the mailbox accepts new keywords.
func (se *session) markDeleted(uid imap.UID) error {
	if se.keywords {
		err := se.flag(uid, imap.FlagDeleted, doneFlag)
		if !isServerReply(err) || isTemporary(err) || isLostLogin(err) {
			return err
		}
		se.keywords = false // some servers limit the number of keywords
	}
	return se.flag(uid, imap.FlagDeleted)
}

// finishRemovals expunges the emails that an earlier session marked but did not expunge.
func (se *session) finishRemovals() error {
	if !se.keywords || !se.uidExpunge {
		return nil
	}
	uids, err := se.find(imap.SearchCriteria{Flag: []imap.Flag{imap.FlagDeleted, doneFlag}})
	if err != nil {
		return err
	}
	if len(uids) > 0 {
		return se.client.UIDExpunge(imap.UIDSetNum(uids...)).Close()
	}
	return nil
}

// flag sets flags on an email. It fails if the response lacks the flag, because some servers
// reply OK to changes that they ignore.
func (se *session) flag(uid imap.UID, flag imap.Flag, more ...imap.Flag) error {
	command := se.client.Store(imap.UIDSetNum(uid), &imap.StoreFlags{Op: imap.StoreFlagsAdd, Flags: append(more, flag)}, nil)
	ignored := false
	for data := command.Next(); data != nil; data = command.Next() {
		for item := data.Next(); item != nil; item = data.Next() {
			if flags, ok := item.(imapclient.FetchItemDataFlags); ok {
				ignored = !hasFlag(flags.Flags, flag)
			}
		}
	}
	err := command.Close()
	if err == nil && ignored {
		return refusal(fmt.Sprintf("the server did not store the flag %s; set after_delivery: keep", flag))
	}
	return err
}

// confirmRemoval runs a deletion or move, and fails if the server accepts it but keeps the email.
func (se *session) confirmRemoval(uid imap.UID, remove func() error) error {
	before := se.count()
	if err := remove(); err != nil || se.count() < before {
		return err
	}
	if stays, err := se.exists(uid); err != nil || !stays {
		return err
	}
	cause := "it may be a virtual mailbox, or the account may lack the permission"
	if se.client.Caps().Has("X-GM-EXT-1") {
		cause = "Gmail only removes a label, so emails never leave All Mail"
	}
	return refusal(fmt.Sprintf("the server confirmed the removal but kept the email in %s: %s; read another mailbox, or set after_delivery: mark or keep", se.mailbox, cause))
}

// count returns the number of emails in the selected mailbox, as the server has announced it.
func (se *session) count() uint32 {
	if mailbox := se.client.Mailbox(); mailbox != nil {
		return mailbox.NumMessages
	}
	return 0
}

// remove deletes one email and no other. Without UIDPLUS, a server can only expunge everything
// that is marked as deleted, so remove does that only if no other email is marked. Otherwise the
// email stays marked until another client expunges the mailbox.
func (s *source) remove(se *session, uid imap.UID) error {
	if err := se.markDeleted(uid); err != nil {
		return err
	}
	if se.uidExpunge {
		return se.client.UIDExpunge(imap.UIDSetNum(uid)).Close()
	}
	marked, err := se.find(imap.SearchCriteria{Flag: []imap.Flag{imap.FlagDeleted}})
	if err != nil {
		return err
	}
	switch {
	case len(marked) == 1 && marked[0] == uid:
		return se.client.Expunge().Close()
	case len(marked) > 0:
		s.log.Info("email is marked as deleted but not expunged, because the server lacks UIDPLUS and other emails are also marked", "uid", uint32(uid))
	}
	return nil
}
