//go:build linux

package week

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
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
	s := testserver.Start(t, "dovecot", "XOAUTH2=1")
	e.useMailServer(t, s.Server, 3)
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
	s := servers.Start(t, "exim", "LOGIN_NEEDED=1", "SIZE=1000000", "XOAUTH2=1")
	e.useMailServer(t, s, 0)
	e.atLeastOnce = true
	e.take = func() ([]arrival, error) {
		emails, err := takeFiles(filepath.Join(s.Data, "new"))
		for i := range emails {
			emails[i].content, emails[i].name = attachmentOf(emails[i].content), ""
		}
		return emails, err
	}
}

// useMailServer points the endpoint at one of a server's ports, with the kind of login that it has published.
func (e *endpoint) useMailServer(t *testing.T, s *servers.Server, portOffset int) {
	if e.property("token_url") == "" {
		e.usePassword(t, s)
	} else {
		e.useTokenServer(t, s)
	}
	e.values["address"] = e.via(t, s.Address(portOffset))
}

// useTokenServer starts a server that exchanges the client secret for the mail server's access token.
// A change of the secret also revokes the token.
func (e *endpoint) useTokenServer(t *testing.T, s *servers.Server) {
	tokenFor := func(secret string) string { return "token-" + strings.ToUpper(secret) }
	s.ChangePassword(t, tokenFor(firstPassword))
	// The token server has its own proxy, so that mishaps hit only the mail server.
	issuer := &endpoint{app: e.app, Properties: e.Properties, values: e.values}
	issuer.serve(t, func(w http.ResponseWriter, _ *http.Request, body string) {
		form, _ := url.ParseQuery(body)
		validClient := form.Get("client_id") == e.property("client_id") && form.Get("client_secret") == issuer.service.password
		validGrant := form.Get("grant_type") == "client_credentials" && form.Get("scope") == e.property("scope")
		if !validClient || !validGrant {
			http.Error(w, `{"error":"invalid_client"}`, http.StatusUnauthorized)
			return
		}
		json.NewEncoder(w).Encode(object{"access_token": tokenFor(issuer.service.password), "token_type": "Bearer", "expires_in": 3600})
	})
	e.app.week.trust(t, readFile(t, s.Dir, "tls", "cert.pem"))
	e.values["user"] = s.Info["user"]
	e.useSecret("client_secret", firstPassword)
	e.changePassword = func(t *testing.T) string {
		secret := issuer.service.changePassword(t)
		s.ChangePassword(t, tokenFor(secret))
		return secret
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
