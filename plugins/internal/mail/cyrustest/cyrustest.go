// Package cyrustest gives the mail adapters' tests a mailbox on a real Cyrus server.
package cyrustest

import (
	"bytes"
	"net"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"
	"github.com/emersion/go-smtp"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/plugins/internal/mail/mailtest"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// The offsets of the server's ports.
const (
	IMAP = iota
	POP3
	LMTP
)

// Mailbox is the test user's inbox.
type Mailbox struct{ *servers.Server }

// Start starts a server with an empty inbox.
func Start(t testing.TB) Mailbox {
	m := Mailbox{servers.Start(t, "cyrus")}
	_ = m.logIn(t, "tester").Close() // the first login creates the inbox
	return m
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (m Mailbox) dial(t testing.TB, port int) net.Conn {
	conn, err := (&net.Dialer{Timeout: time.Minute}).DialContext(t.Context(), "tcp", m.Address(port))
	must(t, err)
	return conn
}

func (m Mailbox) logIn(t testing.TB, user string) *imapclient.Client {
	c := imapclient.New(m.dial(t, IMAP), nil)
	must(t, c.Login(user, "secret").Wait())
	return c
}

// Restrict leaves the user only the given IMAP rights.
func (m Mailbox) Restrict(t testing.TB, rights string) {
	c := m.logIn(t, "admin")
	defer c.Close()
	must(t, c.SetACL("user/tester", "tester", imap.RightModificationReplace, imap.RightSet(rights)).Wait())
}

// Unseen returns the emails that are not marked as read.
func (m Mailbox) Unseen(t testing.TB) (mails [][]byte) {
	c := m.logIn(t, "tester")
	defer c.Close()
	_, err := c.Select("INBOX", &imap.SelectOptions{ReadOnly: true}).Wait()
	must(t, err)
	found, err := c.UIDSearch(&imap.SearchCriteria{NotFlag: []imap.Flag{imap.FlagSeen}}, nil).Wait()
	must(t, err)
	if len(found.AllUIDs()) == 0 {
		return nil
	}
	whole := &imap.FetchItemBodySection{Peek: true}
	fetched, err := c.Fetch(found.All, &imap.FetchOptions{BodySection: []*imap.FetchItemBodySection{whole}}).Collect()
	must(t, err)
	for _, one := range fetched {
		mails = append(mails, one.FindBodySection(whole))
	}
	return mails
}

// Fixture returns a conformance fixture for a location that reads the inbox at one of the ports.
func (m Mailbox) Fixture(t testing.TB, port int, afterDelivery string) adaptertest.SourceFixture {
	p := adaptertest.NewProxy(t, m.Address(port))
	return adaptertest.SourceFixture{
		Properties: map[string]any{"address": p.Addr, "user": "tester", "password": "secret", "tls": "none", "content": "parts", "after_delivery": afterDelivery},
		Put: func(t testing.TB, name string, content []byte) {
			c := smtp.NewClientLMTP(m.dial(t, LMTP))
			defer c.Close()
			must(t, c.SendMail("sender@localhost", []string{"tester"}, bytes.NewReader(mailtest.Compose(name, content))))
		},
		Remaining: func(t testing.TB) (names []string) {
			for _, mail := range m.Unseen(t) {
				names = append(names, mailtest.Name(mail))
			}
			return names
		},
		Proxy: p, Down: p.Down, Up: p.Up,
	}
}

// Share creates a mailbox in which the user has only the given rights, and returns the user's name for it.
func (m Mailbox) Share(t testing.TB, name, rights string) string {
	c := m.logIn(t, "admin")
	defer c.Close()
	must(t, c.Create(name, nil).Wait())
	must(t, c.SetACL(name, "tester", imap.RightModificationReplace, imap.RightSet(rights)).Wait())
	return "Shared Folders/" + name
}
