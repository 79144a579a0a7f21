//go:build linux

package week

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"
	"github.com/emersion/go-message/mail"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster/testserver"
)

const emailTemplate = `From: supplier@example.com
To: invoices@example.com
Subject: Invoice %[1]s
Message-ID: <%[1]s@example.com>
MIME-Version: 1.0
Content-Type: multipart/mixed; boundary=part

--part
Content-Type: text/plain

Our invoice is attached.
--part
Content-Type: application/octet-stream
Content-Disposition: attachment; filename=%[2]q

%[3]s
--part--
`

func connectIMAP(t *testing.T, e *endpoint) {
	s := testserver.Start(t, "dovecot")
	e.values["address"] = e.via(t, s.Address(3))
	e.usePassword(t, s.Server)
	e.put = func(it *item) error {
		name := fmt.Sprint(time.Now().Unix(), ".", it.tag())
		s.Put(t, "new", name, fmt.Appendf(nil, emailTemplate, it.tag(), it.name, it.content))
		return nil
	}
	e.readMail = func(t *testing.T) {
		client, err := imapclient.DialInsecure(s.Address(2), nil)
		must(t, err)
		defer client.Close()
		must(t, client.Login(s.Info["user"], s.Info["password"]).Wait())
		inbox, err := client.Select("INBOX", nil).Wait()
		must(t, err)
		all := imap.SeqSet{{Start: 1, Stop: inbox.NumMessages}}
		must(t, client.Store(all, &imap.StoreFlags{Op: imap.StoreFlagsAdd, Flags: []imap.Flag{imap.FlagSeen}}, nil).Close())
	}
}

func connectSMTP(t *testing.T, e *endpoint) {
	s := servers.Start(t, "exim", "LOGIN_NEEDED=1", "SIZE=1000000")
	e.values["address"] = e.via(t, s.Address(0))
	e.usePassword(t, s)
	e.atLeastOnce = true
	e.take = func() ([]arrival, error) {
		emails, err := takeFiles(filepath.Join(s.Data, "new"))
		for i := range emails {
			emails[i].content, emails[i].name = attachmentOf(emails[i].content), ""
		}
		return emails, err
	}
}

// attachmentOf returns an email's first attachment, or the whole email if it has none.
func attachmentOf(email string) string {
	r, err := mail.CreateReader(strings.NewReader(email))
	if err != nil {
		return email
	}
	for {
		part, err := r.NextPart()
		if err != nil {
			return email
		}
		if _, ok := part.Header.(*mail.AttachmentHeader); ok {
			content, _ := io.ReadAll(part.Body)
			return string(content)
		}
	}
}
