package main

import (
	"fmt"
	"slices"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"
)

// doneFlag is the keyword set on delivered emails that are being deleted. If the connection
// fails before the expunge, it distinguishes them from emails that other clients marked as
// deleted.
const doneFlag = imap.Flag("$FairleadDelivered")

// markDeleted marks emails as deleted, and adds doneFlag if the mailbox accepts new keywords.
func (se *session) markDeleted(uids []imap.UID) error {
	if se.keywords {
		err := se.flag(uids, imap.FlagDeleted, doneFlag)
		if !isServerReply(err) || isTemporary(err) || isLostLogin(err) {
			return err
		}
		se.keywords = false // some servers limit the number of keywords
	}
	return se.flag(uids, imap.FlagDeleted)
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

// flag sets flags on emails. It fails if a response lacks the flag, because some servers
// reply OK to changes that they ignore.
func (se *session) flag(uids []imap.UID, flag imap.Flag, more ...imap.Flag) error {
	command := se.client.Store(imap.UIDSetNum(uids...), &imap.StoreFlags{Op: imap.StoreFlagsAdd, Flags: append(more, flag)}, nil)
	ignored := false
	for data := command.Next(); data != nil; data = command.Next() {
		for item := data.Next(); item != nil; item = data.Next() {
			if flags, ok := item.(imapclient.FetchItemDataFlags); ok && !hasFlag(flags.Flags, flag) {
				ignored = true
			}
		}
	}
	err := command.Close()
	if err == nil && ignored {
		return refusal(fmt.Sprintf("the server did not store the flag %s; set after_delivery: keep", flag))
	}
	return err
}

// confirmRemoval runs a deletion or move, and fails if the server accepts it but keeps an email.
func (se *session) confirmRemoval(uids []imap.UID, remove func() error) error {
	before := se.count()
	if err := remove(); err != nil || se.count()+uint32(len(uids)) <= before {
		return err
	}
	if stays, err := se.exists(uids...); err != nil || !stays {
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

// remove deletes these emails and no others. Without UIDPLUS, a server can only expunge everything
// that is marked as deleted, so remove does that only if no other email is marked. Otherwise the
// emails stay marked until another client expunges the mailbox.
func (s *source) remove(se *session, uids []imap.UID) error {
	if err := se.markDeleted(uids); err != nil {
		return err
	}
	if se.uidExpunge {
		return se.client.UIDExpunge(imap.UIDSetNum(uids...)).Close()
	}
	marked, err := se.find(imap.SearchCriteria{Flag: []imap.Flag{imap.FlagDeleted}})
	if err != nil {
		return err
	}
	isForeign := func(uid imap.UID) bool { return !slices.Contains(uids, uid) }
	switch {
	case slices.ContainsFunc(marked, isForeign):
		s.log.Info("email is marked as deleted but not expunged, because the server lacks UIDPLUS and other emails are also marked", "uid", imap.UIDSetNum(uids...).String())
	case len(marked) > 0:
		return se.client.Expunge().Close()
	}
	return nil
}
