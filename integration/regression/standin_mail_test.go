//go:build linux

package regression

import (
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/emersion/go-imap/v2"

	"github.com/fairlead-io/fairlead/demo/imapd"
	"github.com/fairlead-io/fairlead/demo/popd"
)

func usePOP3(t *testing.T, r *run, e endpoint) {
	t.Helper()
	server, err := popd.Start(popd.Config{User: user, Password: password, TLS: popd.TLSMode(text(e.properties, "tls"))})
	must(t, err)
	t.Cleanup(func() { server.Stop() })
	for _, in := range e.inputs {
		server.Deliver(asEmail(in))
	}
	e.logIn(server.Addr())
	e.trust(t, server.CertificatePEM())
	r.backlogs = append(r.backlogs, func() (int, error) { return server.Count(), nil })
	r.probes = append(r.probes, func(o *outcome) error {
		o.add("mailbox: %d emails", server.Count())
		return nil
	})
}

func useIMAP(t *testing.T, r *run, e endpoint) {
	t.Helper()
	var others []string
	if name := text(e.properties, "move_to"); name != "" {
		others = append(others, name)
	}
	server, err := imapd.Start(imapd.Config{User: user, Password: password, Mailboxes: others, Capabilities: []imap.Cap{imap.CapMove, imap.CapUIDPlus}})
	must(t, err)
	t.Cleanup(server.Down)
	for _, in := range e.inputs {
		_, err := server.Deliver("INBOX", asEmail(in), imap.AppendOptions{})
		must(t, err)
	}
	e.logIn(server.Addr())
	delete(e.properties, "tls") // the server has none
	count := func(mailbox string) (int, error) {
		status, err := server.Account.Status(mailbox, &imap.StatusOptions{NumMessages: true})
		if err != nil {
			return 0, err
		}
		return int(*status.NumMessages), nil
	}
	r.backlogs = append(r.backlogs, func() (int, error) { return count("INBOX") })
	for _, mailbox := range append(others, "INBOX") {
		r.probes = append(r.probes, func(o *outcome) error {
			n, err := count(mailbox)
			o.add("mailbox %s: %d emails", mailbox, n)
			return err
		})
	}
}

// asEmail returns an email with the input as its attachment.
func asEmail(in input) []byte {
	return fmt.Appendf(nil, strings.ReplaceAll(`From: supplier@example.com
To: invoices@example.com
Subject: %[1]s
Message-ID: <%[1]s@example.com>
MIME-Version: 1.0
Content-Type: multipart/mixed; boundary=part

--part
Content-Type: text/plain

See the attachment.
--part
Content-Type: application/octet-stream
Content-Disposition: attachment; filename="%[1]s"
Content-Transfer-Encoding: base64

%[2]s
--part--
`, "\n", "\r\n"), in.Name, base64.StdEncoding.EncodeToString([]byte(in.Content)))
}
