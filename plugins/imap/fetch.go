package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"

	"github.com/fairlead-io/fairlead/plugins/internal/mail"
	"github.com/fairlead-io/fairlead/sdk"
)

// fetchReader reads one email. It holds the connection until Close, because the client's read
// goroutine blocks until the literal is consumed.
type fetchReader struct {
	s       *source
	ctx     context.Context // context of the read
	uid     imap.UID
	command *imapclient.FetchCommand
	response
	// assigned is closed once the goroutine that reads the command's responses has exited.
	assigned <-chan struct{}
	// left is the number of bytes remaining, according to the server.
	left    int64
	ended   bool
	failed  error
	release func()
	once    sync.Once
}

// response is a FETCH response that has been read up to the email's content.
type response struct {
	data    *imapclient.FetchMessageData
	literal imap.LiteralReader // nil if there was no content
	uid     imap.UID           // 0 if not received yet
}

// toContent reads a response up to the email's content, or to its end.
func toContent(data *imapclient.FetchMessageData) response {
	r := response{data: data}
	for item := data.Next(); item != nil; item = data.Next() {
		switch item := item.(type) {
		case imapclient.FetchItemDataUID:
			r.uid = item.UID
		case imapclient.FetchItemDataBodySection:
			if item.Literal != nil {
				r.literal = item.Literal
				return r
			}
		}
	}
	return r
}

// rest reads the items after the content and returns the email's UID.
func (r response) rest() imap.UID {
	uid := r.uid
	for item := r.data.Next(); item != nil; item = r.data.Next() {
		if item, ok := item.(imapclient.FetchItemDataUID); ok {
			uid = item.UID
		}
	}
	return uid
}

// unassigned handles responses that the client library cannot match to a command. The library
// expects the UID before the content, but servers may use any order. It also expects one
// response per UID, but servers may first report a flag change.
func (se *session) unassigned(data *imapclient.FetchMessageData) {
	r := toContent(data)
	if r.literal == nil {
		return
	}
	contentCh := se.expect(nil)
	if contentCh == nil {
		r.rest() // unsolicited, but the library blocks until it is read
		return
	}
	contentCh <- r
}

// expect sets the channel that receives the next unmatched content, and returns the previous
// channel. The channel must have buffer space.
func (se *session) expect(contentCh chan<- response) (before chan<- response) {
	se.mu.Lock()
	defer se.mu.Unlock()
	before, se.contentCh = se.contentCh, contentCh
	return before
}

// fetch requests an email without marking it as seen, and reads up to the start of its content.
func (s *source) fetch(ctx context.Context, se *session, r ref) (*fetchReader, error) {
	if err := se.open(s.props, r.mailbox); err != nil {
		return nil, err
	}
	if se.validity != r.validity {
		return nil, s.gone(r)
	}
	contentCh := make(chan response, 2) // one from the goroutine below, one from unassigned
	se.expect(contentCh)
	defer se.expect(nil)
	command := se.client.Fetch(imap.UIDSetNum(r.uid), &imap.FetchOptions{
		UID:         true,
		BodySection: []*imap.FetchItemBodySection{{Peek: true}},
	})
	assigned := make(chan struct{})
	go func() { // runs until the content arrives or the command ends
		defer close(assigned)
		var found response
		for found.literal == nil {
			data := command.Next()
			if data == nil {
				break
			}
			found = toContent(data)
		}
		contentCh <- found
	}()
	if found := <-contentCh; found.literal != nil {
		return &fetchReader{
			s: s, ctx: ctx, uid: r.uid, command: command, response: found, assigned: assigned,
			left: found.literal.Size(),
		}, nil
	}
	<-assigned
	se.expect(nil)
	return nil, s.explainNoContent(se, r, command.Close())
}

// explainNoContent returns the error for a FETCH that produced no content. err is its result.
func (s *source) explainNoContent(se *session, r ref, err error) error {
	if hasCode(err, imap.ResponseCodeUnavailable) && !isOverload(err) && s.servesOthers(se, r) {
		// Some servers always answer this way for a damaged email, which must not block the others.
		return refusal(fmt.Sprintf("the server cannot send UID %d, although it sends other emails", r.uid))
	}
	if err != nil {
		return err
	}
	switch there, err := se.exists(r.uid); {
	case err != nil:
		return err
	case !there:
		return s.gone(r)
	}
	return refusal(fmt.Sprintf("the server lists UID %d but sends no content for it; check the email with a mail client, then resume or discard it", r.uid))
}

// servesOthers reports whether the server sends the first byte of another listed email.
func (s *source) servesOthers(se *session, r ref) bool {
	for other := range s.sizes {
		if other != r && other.mailbox == r.mailbox {
			first := []*imap.FetchItemBodySection{{Peek: true, Partial: &imap.SectionPartial{Size: 1}}}
			mails, err := se.client.Fetch(imap.UIDSetNum(other.uid), &imap.FetchOptions{UID: true, BodySection: first}).Collect()
			return err == nil && len(mails) > 0 && len(mails[0].BodySection) > 0
		}
	}
	return false
}

// Read never touches the literal after an error, because the client's read goroutine then takes
// over the underlying reader.
func (f *fetchReader) Read(p []byte) (int, error) {
	if f.failed != nil {
		return 0, f.failed
	}
	n, err := f.literal.Read(p)
	f.left -= int64(n)
	if n > 0 {
		sdk.Progressed(f.ctx) // the email may be read in full before any part is produced
	}
	switch {
	case err == nil:
		return n, nil
	case errors.Is(err, io.EOF) && f.left == 0:
		f.ended = true
		return n, io.EOF
	case errors.Is(err, io.EOF):
		err = io.ErrUnexpectedEOF
	}
	f.failed = fmt.Errorf("email transfer interrupted: %w", mail.Ended(f.ctx, err))
	return n, f.failed
}

// Close returns an error if the email was not read to the end, or if the server reports an error
// afterward.
func (f *fetchReader) Close() error {
	f.once.Do(func() {
		if f.ended {
			uid := f.rest()
			<-f.assigned
			err := f.command.Close()
			if err == nil && uid != f.uid {
				err = fmt.Errorf("the server sent the email with UID %d instead of %d", uid, f.uid)
			}
			if err != nil {
				f.failed = fmt.Errorf("finish reading email: %w", sanitize(f.s.props, mail.Ended(f.ctx, err)))
				if !isServerReply(err) {
					f.s.drop()
				}
			}
			f.leave()
			return
		}
		// Close the socket first, to avoid waiting for the rest of a large email. Then drain the
		// literal, which the client's read goroutine is waiting for. The command ends with the
		// client; closing it here would read the literal.
		_ = f.s.session.conn.Close()
		if f.failed == nil {
			_, _ = io.Copy(io.Discard, f.literal)
			f.failed = errors.New("email was not read to the end")
		}
		f.s.drop()
		f.leave()
	})
	return f.failed
}

func (f *fetchReader) leave() {
	f.release()
	f.s.free()
}
