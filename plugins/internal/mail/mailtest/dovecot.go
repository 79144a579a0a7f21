package mailtest

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
)

// Dovecot is a running server. POP3 is on Port, POP3S on Port+1, IMAP on Port+2,
// IMAPS on Port+3.
type Dovecot struct {
	Host           string
	Port           int
	User, Password string
	// CAFile is the certificate to trust.
	CAFile  string
	maildir string
	count   atomic.Int64
}

// StartDovecot starts a server for the duration of the test, or skips the test if the scripts or
// the server are not installed. settings are environment variables for the start script, such as
// "LOCK=1".
func StartDovecot(t testing.TB, settings ...string) *Dovecot {
	t.Helper()
	s := servers.Start(t, "dovecot", settings...)
	return &Dovecot{
		Host: s.Info["host"], Port: s.Port, User: s.Info["user"], Password: s.Info["password"],
		CAFile: s.Info["cert"], maildir: s.Info["maildir"],
	}
}

// Address returns the address of Port+offset.
func (d *Dovecot) Address(offset int) string {
	return net.JoinHostPort(d.Host, strconv.Itoa(d.Port+offset))
}

// Deliver atomically adds an email to the mailbox.
func (d *Dovecot) Deliver(t testing.TB, mail []byte) {
	t.Helper()
	name := fmt.Sprintf("%d.M%06d.test", time.Now().Unix(), d.count.Add(1))
	staged := filepath.Join(d.maildir, "tmp", name)
	if err := os.WriteFile(staged, mail, 0o644); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Stat(d.maildir); err == nil {
		chownAs(staged, info)
	}
	if err := os.Rename(staged, filepath.Join(d.maildir, "new", name)); err != nil {
		t.Fatal(err)
	}
}

// Mails returns the emails in the mailbox.
func (d *Dovecot) Mails(t testing.TB) [][]byte {
	t.Helper()
	var mails [][]byte
	for _, sub := range []string{"new", "cur"} {
		files, err := filepath.Glob(filepath.Join(d.maildir, sub, "*"))
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range files {
			data, err := os.ReadFile(f)
			if os.IsNotExist(err) {
				continue
			}
			if err != nil {
				t.Fatal(err)
			}
			mails = append(mails, data)
		}
	}
	return mails
}
