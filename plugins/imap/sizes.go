package main

import (
	"github.com/emersion/go-imap/v2"
)

// measure adds the sizes of emails to sizes. It fetches only those that the previous listing did
// not have.
//
// Dovecot closes the connection if an email's file name records the wrong size. In that case
// measure shrinks the batch until it has isolated that email, and then skips it so that the
// others can proceed.
func (s *source) measure(se *session, refs []ref, sizes map[ref]int64) error {
	var unknown []imap.UID
	for _, r := range refs {
		if size, ok := s.sizes[r]; ok {
			sizes[r] = size
		} else {
			unknown = append(unknown, r.uid)
		}
	}
	for len(unknown) > 0 {
		n := min(len(unknown), s.sizeBatch)
		mails, err := se.client.Fetch(imap.UIDSetNum(unknown[:n]...), &imap.FetchOptions{UID: true, RFC822Size: true}).Collect()
		if err != nil {
			if !isOverload(err) && !isLostLogin(err) {
				s.narrow(se, unknown[:n], err)
			}
			return err
		}
		for _, m := range mails {
			s.noteSize(sizes, ref{se.mailbox, se.validity, m.UID}, m.RFC822Size)
		}
		unknown = unknown[n:]
	}
	return nil
}

// noteSize records a size, and caches it in case this listing fails.
func (s *source) noteSize(sizes map[ref]int64, r ref, size int64) {
	sizes[r] = size
	if s.sizes == nil {
		s.sizes = map[ref]int64{}
	}
	s.sizes[r] = size
}

// narrow shrinks the batch size to isolate an email whose size cannot be fetched.
func (s *source) narrow(se *session, asked []imap.UID, err error) {
	if isServerReply(err) && len(asked) > 1 || !isServerReply(err) && s.sizeBatch > 1 {
		s.sizeBatch = max(1, min(s.sizeBatch, len(asked))/8)
		return
	}
	if len(asked) == 1 {
		r := ref{se.mailbox, se.validity, asked[0]}
		s.log.Warn("cannot fetch the size of an email", "mailbox", r.mailbox, "uid", uint32(r.uid), "error", err)
		s.noteSize(map[ref]int64{}, r, 0)
		s.sizeBatch = fetchMax
	}
}
