//go:build linux

package combinations

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net"
	"net/mail"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapserver"
	"github.com/emersion/go-imap/v2/imapserver/imapmemserver"
	"github.com/emersion/go-smtp"

	"github.com/fairlead-io/fairlead/demo/imapd"
	"github.com/fairlead-io/fairlead/demo/popd"
	"github.com/fairlead-io/fairlead/internal/lib/freeport"
)

// mailbox is an IMAP source. Its inputs are attachments, two to a mail.
type mailbox struct {
	imap   *imapd.Server
	down   bool
	inputs map[imap.UID][]*input
}

func newMailbox() (*mailbox, error) {
	s, err := imapd.Start(imapd.Config{User: user, Password: password, Capabilities: []imap.Cap{imap.CapMove, imap.CapUIDPlus}})
	return &mailbox{imap: s, inputs: map[imap.UID][]*input{}}, err
}

func (m *mailbox) server() string { return m.imap.Addr() }
func (m *mailbox) close()         { _ = m.setDown(true) }

func (m *mailbox) setDown(down bool) error {
	if down == m.down {
		return nil
	}
	if m.down = down; down {
		m.imap.Down()
		return nil
	}
	err := m.imap.Up()
	m.down = err != nil
	return err
}

func (m *mailbox) put(inputs []*input, _ bool) error {
	for pair := range slices.Chunk(inputs, 2) {
		uid, err := m.imap.Deliver("INBOX", mailWith(pair), imap.AppendOptions{})
		if err != nil {
			return err
		}
		m.inputs[uid] = pair
	}
	return nil
}

// mailWith returns a mail that has the inputs as attachments.
func mailWith(inputs []*input) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "From: partner@example.org\r\nSubject: mail %d\r\nMIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=b\r\n\r\n", inputs[0].number)
	for _, in := range inputs {
		fmt.Fprintf(&b, "--b\r\nContent-Type: application/octet-stream\r\nContent-Disposition: attachment; filename=%q\r\nContent-Transfer-Encoding: base64\r\n\r\n", in.name)
		for line := range slices.Chunk(base64.StdEncoding.AppendEncode(nil, in.content()), 76) {
			fmt.Fprintf(&b, "%s\r\n", line)
		}
	}
	b.WriteString("--b--\r\n")
	return b.Bytes()
}

func (m *mailbox) present() (map[int]bool, error) {
	session := imapmemserver.NewUserSession(m.imap.Account)
	defer session.Close()
	if _, err := session.Select("INBOX", nil); err != nil {
		return nil, err
	}
	result, err := session.Search(imapserver.NumKindUID, &imap.SearchCriteria{NotFlag: []imap.Flag{imap.FlagSeen, imap.FlagDeleted}}, &imap.SearchOptions{})
	if err != nil {
		return nil, err
	}
	found := map[int]bool{}
	for _, uid := range result.AllUIDs() {
		for _, in := range m.inputs[uid] {
			found[in.number] = true
		}
	}
	return found, nil
}

// maildrop is a POP3 source. Its inputs are attachments, two to a mail.
type maildrop struct {
	pop     *popd.Server
	release func()
	// inputs is indexed by the text of the mail.
	inputs map[string][]*input
}

func newMaildrop() (*maildrop, error) {
	port, release, err := freeport.Take(1)
	if err != nil {
		return nil, err
	}
	s, err := popd.Start(popd.Config{Addr: fmt.Sprint("127.0.0.1:", port), User: user, Password: password})
	return &maildrop{pop: s, release: release, inputs: map[string][]*input{}}, err
}

func (m *maildrop) server() string { return m.pop.Addr() }

func (m *maildrop) close() {
	_ = m.pop.Stop()
	m.release()
}

func (m *maildrop) setDown(down bool) error {
	if down {
		m.pop.Down()
		return nil
	}
	return m.pop.Up()
}

func (m *maildrop) put(inputs []*input, _ bool) error {
	for pair := range slices.Chunk(inputs, 2) {
		data := mailWith(pair)
		m.inputs[string(data)] = pair
		m.pop.Deliver(data)
	}
	return nil
}

func (m *maildrop) present() (map[int]bool, error) {
	found := map[int]bool{}
	for _, data := range m.pop.Mails() {
		for _, in := range m.inputs[string(data)] {
			found[in.number] = true
		}
	}
	return found, nil
}

// mailServer is an SMTP destination.
type mailServer struct {
	listener net.Listener
	smtp     *smtp.Server
	served   sync.WaitGroup
	onStep   func(command string)
	closedCh chan struct{} // closed by close
	// nextPause delays the confirmation of the next mail.
	nextPause atomic.Int64

	mu              sync.Mutex
	down, rejecting bool
	received        int64
	untaken         []taken
}

func newMailServer(onStep func(string)) (*mailServer, error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	s := &mailServer{listener: l, onStep: onStep, closedCh: make(chan struct{})}
	s.smtp = smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return mailSession{s}, nil }))
	s.smtp.ErrorLog = discardLog{}
	s.served.Go(func() { _ = s.smtp.Serve(l) })
	return s, nil
}

type discardLog struct{}

func (discardLog) Printf(string, ...any) {}
func (discardLog) Println(...any)        {}

func (s *mailServer) server() string        { return s.listener.Addr().String() }
func (s *mailServer) announce(string) error { return nil }

func (s *mailServer) pauseAtNextMessage(d time.Duration) { s.nextPause.Store(int64(d)) }

func (s *mailServer) close() {
	close(s.closedCh)
	_ = s.smtp.Close()
	_ = s.listener.Close()
	s.served.Wait()
}

func (s *mailServer) setDown(down bool) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.down = down
	return nil
}

func (s *mailServer) setRejecting(rejecting bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.rejecting = rejecting
}

func (s *mailServer) take() (got []taken, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	got, s.untaken = s.untaken, nil
	return got, nil
}

type mailSession struct{ *mailServer }

func (mailSession) Reset()                               {}
func (mailSession) Logout() error                        { return nil }
func (mailSession) Rcpt(string, *smtp.RcptOptions) error { return nil }

func (s mailSession) Mail(string, *smtp.MailOptions) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down {
		return &smtp.SMTPError{Code: 421, Message: "service not available"}
	}
	return nil
}

func (s mailSession) Data(r io.Reader) error {
	data, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	if attached, err := attachment(data); err == nil {
		data = attached // otherwise the oracle reports the whole mail
	}
	s.mu.Lock()
	rejecting := s.rejecting || isBad(data)
	if !rejecting {
		s.received++
		s.untaken = append(s.untaken, taken{data: data, rank: s.received})
	}
	s.mu.Unlock()
	if rejecting {
		return &smtp.SMTPError{Code: 554, Message: "message rejected"}
	}
	s.onStep("DATA")
	select {
	case <-time.After(time.Duration(s.nextPause.Swap(0))):
	case <-s.closedCh:
	}
	return nil
}

// attachment returns the first base64-encoded part of a mail.
func attachment(data []byte) ([]byte, error) {
	m, err := mail.ReadMessage(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	_, params, err := mime.ParseMediaType(m.Header.Get("Content-Type"))
	if err != nil || params["boundary"] == "" {
		return nil, errors.Join(err, errors.New("not a multipart mail"))
	}
	for parts := multipart.NewReader(m.Body, params["boundary"]); ; {
		p, err := parts.NextPart()
		if err != nil {
			return nil, err
		}
		if p.Header.Get("Content-Transfer-Encoding") == "base64" {
			return io.ReadAll(base64.NewDecoder(base64.StdEncoding, p))
		}
	}
}
