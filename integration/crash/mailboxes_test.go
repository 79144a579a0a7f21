package crash

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/fairlead-io/fairlead/demo/imapd"
	"github.com/fairlead-io/fairlead/demo/popd"
	"github.com/fairlead-io/fairlead/runtime/exchange"
)

// mailPlan returns a deployment in which all locations send to one port.
func mailPlan(adapter string, endpoints map[string]string, to *queue) string {
	var b strings.Builder
	b.WriteString("hosts:\n  mail: {clustered: true}\n  outbound: {clustered: false}\nreceive_locations:\n")
	for name, endpoint := range endpoints {
		fmt.Fprintf(&b, "  %s: {host: mail, adapter: %s, endpoint: %s, schedule: {every: 200ms}, to: [stream]}\n", name, adapter, endpoint)
	}
	fmt.Fprintf(&b, "send_ports:\n  stream: {host: outbound, adapter: queue, endpoint: %s, retry: {attempts: 100, interval: 200ms}}\n", to.endpoint())
	return b.String()
}

type popServer struct{ *popd.Server }

func (o popServer) deliver(_ testing.TB, _ string, mail []byte) { o.Deliver(mail) }

func (o popServer) haltAt(command string, h *halt) {
	o.SetFault(func(e popd.Event) popd.Fault {
		if e.Command == command && !h.at() {
			return popd.DropBefore
		}
		return popd.None
	})
}

func (o popServer) left() string {
	if n := o.Count(); n > 0 {
		return fmt.Sprintf("%d mails are still in the maildrop", n)
	}
	return ""
}

// The owner is killed when the server receives RETR, DELE or QUIT, and at the ledger commits
// between them.
func TestPOP3DeliversOnceAcrossOwnerCrashes(t *testing.T) {
	t.Parallel()
	server, err := popd.Start(popd.Config{User: user, Password: password})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Stop() })
	to := newWorld(t).outbox(t, "pop3", jetstream.StreamConfig{Duplicates: 2 * time.Minute})
	c := newNodeSet(t)
	c.deploy(mailPlan("pop3", map[string]string{
		"mails": fmt.Sprintf("{address: %q, user: %s, password: %s}", server.Addr(), user, password),
	}, to))
	crashOwners(t, c, popServer{server}, to, []crashPoint{
		{name: "RETR", command: "RETR"},
		{name: "before the commit", step: exchange.AtSent},
		{name: "after the commit", step: exchange.AtDelivered},
		{name: "DELE", command: "DELE", done: true},
		{name: "QUIT not executed", command: "QUIT"},
		{name: "QUIT executed", command: "QUIT", done: true},
	})
}

type imapServer struct{ *imapd.Server }

func (o imapServer) deliver(t testing.TB, mailbox string, mail []byte) {
	t.Helper()
	if _, err := o.Deliver(mailbox, mail, imap.AppendOptions{}); err != nil {
		t.Fatal(err)
	}
}

func (o imapServer) haltAt(command string, h *halt) {
	if command != "BODY.PEEK" {
		h.left = 1 // one command may settle all the mails
	}
	o.Watch(func(said string) bool { return !strings.Contains(said, command) || h.at() })
}

func (o imapServer) left() string {
	for _, mailbox := range []string{"marked", "deleted", "moved"} {
		s, err := o.Account.Status(mailbox, &imap.StatusOptions{NumMessages: true, NumUnseen: true})
		switch {
		case err != nil:
			return err.Error()
		case *s.NumUnseen > 0, mailbox != "marked" && *s.NumMessages > 0:
			return fmt.Sprintf("%d of %d mails in %s are not seen", *s.NumUnseen, *s.NumMessages, mailbox)
		}
	}
	return ""
}

// The owner is killed at FETCH, and at each of the commands with which IMAP settles a message.
func TestIMAPDeliversOnceAcrossOwnerCrashes(t *testing.T) {
	t.Parallel()
	server, err := imapd.Start(imapd.Config{
		User: user, Password: password, Mailboxes: []string{"marked", "deleted", "moved", "done"},
		Capabilities: []imap.Cap{imap.CapUIDPlus, imap.CapMove},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(server.Down)
	to := newWorld(t).outbox(t, "imap", jetstream.StreamConfig{Duplicates: 2 * time.Minute})
	c := newNodeSet(t)
	endpoint := func(mailbox, after string) string {
		return fmt.Sprintf("{address: %q, user: %s, password: %s, mailbox: %s, after_delivery: %s}", server.Addr(), user, password, mailbox, after)
	}
	c.deploy(mailPlan("imap", map[string]string{
		"marked": endpoint("marked", "mark"), "deleted": endpoint("deleted", "delete"), "moved": endpoint("moved", "move, move_to: done"),
	}, to))
	moments := []crashPoint{
		{name: "FETCH", mailbox: "marked", command: "BODY.PEEK"},
		{name: "before the commit", mailbox: "deleted", step: exchange.AtSent},
		{name: "after the commit", mailbox: "moved", step: exchange.AtDelivered},
		{name: "STORE", mailbox: "marked", command: "STORE"},
		{name: "MOVE not executed", mailbox: "moved", command: "MOVE"},
		{name: "MOVE executed", mailbox: "moved", command: "MOVE", done: true},
		{name: "EXPUNGE not executed", mailbox: "deleted", command: "EXPUNGE"},
		{name: "EXPUNGE executed", mailbox: "deleted", command: "EXPUNGE", done: true},
	}
	crashOwners(t, c, imapServer{server}, to, moments)
	moved := 0
	for _, m := range moments {
		if m.mailbox == "moved" {
			moved += mailsAtOnce
		}
	}
	if s, err := server.Account.Status("done", &imap.StatusOptions{NumMessages: true}); err != nil || int(*s.NumMessages) != moved {
		t.Errorf("%d mails were moved (%v), want %d", *s.NumMessages, err, moved)
	}
}
