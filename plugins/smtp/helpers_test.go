package main

import (
	"bytes"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"mime"
	"mime/multipart"
	"mime/quotedprintable"
	"net"
	netmail "net/mail"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"github.com/fairlead-io/fairlead/internal/testkit/leaks"
	"github.com/fairlead-io/fairlead/plugins/internal/nettest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestMain(m *testing.M) { os.Exit(leaks.Run(m)) }

// received is an email that the server has accepted.
type received struct {
	from string
	to   []string
	data []byte
}

// testServer is an SMTP server in this process.
type testServer struct {
	props map[string]any
	addr  string
	tls   *tls.Config // for STARTTLS, from the next call of up

	mu     sync.Mutex
	stop   func()
	mails  []received
	logins []string
	conns  int
	// encrypted describes the latest session.
	encrypted bool
	// answer can reject a step: "login", "mail", "rcpt" (with the address), or "data".
	answer func(step, what string) error
}

func startServer(t testing.TB) *testServer {
	t.Helper()
	s := &testServer{}
	s.up(t, nettest.ReservedAddress(t))
	s.props = map[string]any{"address": s.addr, "from": "Orders <orders@example.com>", "to": "edi@partner.example", "timeout": "10s"}
	t.Cleanup(s.down)
	return s
}

func (s *testServer) up(t testing.TB, addr string) {
	t.Helper()
	l, err := net.Listen("tcp", addr)
	if err != nil {
		t.Fatal(err)
	}
	server := smtp.NewServer(s)
	server.AllowInsecureAuth = true
	server.TLSConfig = s.tls
	server.MaxMessageBytes = 20 << 20
	server.EnableSMTPUTF8 = false
	server.ErrorLog = discard{}
	s.mu.Lock()
	s.addr = l.Addr().String()
	served := make(chan struct{})
	s.stop = func() {
		_ = l.Close()
		_ = server.Close()
		<-served
	}
	s.mu.Unlock()
	go func() {
		defer close(served)
		_ = server.Serve(l)
	}()
}

type discard struct{}

func (discard) Printf(string, ...any) {}
func (discard) Println(...any)        {}

func (s *testServer) down() {
	s.mu.Lock()
	stop := s.stop
	s.mu.Unlock()
	stop()
}

// NewSession implements [smtp.Backend].
func (s *testServer) NewSession(c *smtp.Conn) (smtp.Session, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.conns++
	_, s.encrypted = c.TLSConnectionState()
	return &testSession{s: s}, nil
}

func (s *testServer) refuse(answer func(step, what string) error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.answer = answer
}

func (s *testServer) ask(step, what string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.answer == nil {
		return nil
	}
	return s.answer(step, what)
}

func (s *testServer) accepted() []received {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]received(nil), s.mails...)
}

type testSession struct {
	s *testServer
	received
}

func (c *testSession) AuthMechanisms() []string { return []string{"PLAIN", "LOGIN", "XOAUTH2"} }

// Auth implements [smtp.AuthSession].
func (c *testSession) Auth(mech string) (sasl.Server, error) {
	check := func(text string) error {
		if err := c.s.ask("login", text); err != nil {
			return err
		}
		c.s.mu.Lock()
		defer c.s.mu.Unlock()
		c.s.logins = append(c.s.logins, mech+" "+text)
		return nil
	}
	if mech == "PLAIN" {
		return sasl.NewPlainServer(func(_, user, password string) error { return check(user + " " + password) }), nil
	}
	return &oneAnswer{check: check, questions: map[string][]string{"LOGIN": {"Username:", "Password:"}, "XOAUTH2": {""}}[mech]}, nil
}

// oneAnswer is a SASL server that joins the client's responses and checks them together.
type oneAnswer struct {
	check     func(string) error
	questions []string
	answers   []string
}

func (o *oneAnswer) Next(answer []byte) ([]byte, bool, error) {
	if answer != nil {
		o.answers = append(o.answers, string(answer))
	}
	if n := len(o.answers); n < len(o.questions) {
		return []byte(o.questions[n]), false, nil
	}
	return nil, true, o.check(strings.Join(o.answers, " "))
}

func (c *testSession) Mail(from string, _ *smtp.MailOptions) error {
	c.from, c.to = from, nil
	return c.s.ask("mail", from)
}

func (c *testSession) Rcpt(to string, _ *smtp.RcptOptions) error {
	if err := c.s.ask("rcpt", to); err != nil {
		return err
	}
	c.to = append(c.to, to)
	return nil
}

func (c *testSession) Data(r io.Reader) error {
	data, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	if err := c.s.ask("data", ""); err != nil {
		return err
	}
	c.s.mu.Lock()
	defer c.s.mu.Unlock()
	c.s.mails = append(c.s.mails, received{c.from, c.to, data})
	return nil
}

func (c *testSession) Reset()        {}
func (c *testSession) Logout() error { return nil }

func newSink(t testing.TB, props map[string]any) *sink {
	t.Helper()
	data, err := json.Marshal(props)
	if err != nil {
		t.Fatal(err)
	}
	p, err := sdk.DecodeProperties[sendProperties](data)
	if err != nil {
		t.Fatalf("properties: %v", err)
	}
	s, err := openSink(t.Context(), p, sdk.Env{Log: slog.New(slog.NewTextHandler(io.Discard, nil))})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s.(*sink)
}

const testID = "0190a1b2-c3d4-7000-8000-00000000000a"

func message(context map[string]string, parts ...sdk.MessagePart) *sdk.Message {
	all := map[string]string{"fairlead.id": testID, "fairlead.location": "orders"}
	for k, v := range context {
		all[k] = v
	}
	return &sdk.Message{ID: testID, Context: all, Parts: parts}
}

// piece is a part of an email as another client would read it.
type piece struct{ name, contentType, disposition, content string }

// unpack parses an email with the standard library, independently of the adapter's parser.
func unpack(t testing.TB, data []byte) (netmail.Header, []piece) {
	t.Helper()
	m, err := netmail.ReadMessage(bytes.NewReader(data))
	if err != nil {
		t.Fatalf("mail: %v\n%.500s", err, data)
	}
	_, params, err := mime.ParseMediaType(m.Header.Get("Content-Type"))
	if err != nil {
		t.Fatal(err)
	}
	var all []piece
	r := multipart.NewReader(m.Body, params["boundary"])
	for {
		p, err := r.NextRawPart()
		if errors.Is(err, io.EOF) {
			return m.Header, all
		}
		if err != nil {
			t.Fatal(err)
		}
		content := io.Reader(p)
		switch p.Header.Get("Content-Transfer-Encoding") {
		case "base64":
			content = base64.NewDecoder(base64.StdEncoding, p)
		case "quoted-printable":
			content = quotedprintable.NewReader(p)
		}
		data, err := io.ReadAll(content)
		if err != nil {
			t.Fatal(err)
		}
		disposition, _, _ := strings.Cut(p.Header.Get("Content-Disposition"), ";")
		all = append(all, piece{p.FileName(), p.Header.Get("Content-Type"), disposition, string(data)})
	}
}

const testWait = 30 * time.Second
