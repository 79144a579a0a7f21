package main

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestACKFollowsOutcomeAndMode(t *testing.T) {
	t.Parallel()
	l := startLocation(t, nil)
	p := l.connect()
	response := func(code, id string) *sdk.Response { return &sdk.Response{Body: []byte(ackOf(code, id))} }
	for i, c := range []struct {
		modes    string
		outcome  sdk.Outcome
		response *sdk.Response
		want     string // an unwanted ACK would fail the next row
	}{
		{"", sdk.Accepted, nil, "AA|0\r"},
		{"", sdk.Rejected, nil, "AE|1|Message cannot be processed\r"},
		{"", sdk.Unavailable, nil, "AR|2|"},
		{"AL|AL", sdk.Accepted, nil, "CA|3\r"},
		{"NE|NE", sdk.Accepted, nil, ""},
		{"ER|NE", sdk.Accepted, nil, ""},
		{"ER|NE", sdk.Rejected, nil, "CE|6|"},
		{"NE|AL", sdk.Accepted, nil, "AA|7\r"},
		{"SU|ER", sdk.Unavailable, nil, "AR|8|"},
		{"", sdk.Accepted, response("AA", "9"), "AA|9|remote text"},
		{"", sdk.Rejected, response("AR", "10"), "AR|10|remote text"},
		{"", sdk.Rejected, response("AA", "11"), "AE|11|"},
		{"", sdk.Accepted, response("AA", "other"), "AA|12\r"},
		{"", sdk.Accepted, response("AA", "13|\x1c\r\x0b"), "AA|13\r"},
	} {
		p.send(adt(fmt.Sprint(i), c.modes))
		l.Answer(l.NextRequest("in"), sdk.Answer{Outcome: c.outcome, Reason: "db7.internal is down", Response: c.response})
		if c.want != "" {
			p.wantMSA(t, c.want)
		}
	}
}

func TestUnacknowledgedFailureResetsTheConnection(t *testing.T) {
	t.Parallel()
	l := startLocation(t, nil)
	for modes, outcome := range map[string]sdk.Outcome{"": sdk.Undecided, "NE|NE": sdk.Rejected} {
		p := l.connect()
		p.send(adt("1", modes))
		l.Answer(l.NextRequest("in"), sdk.Answer{Outcome: outcome})
		if got, err := p.next(); err == nil || errors.Is(err, io.EOF) {
			t.Errorf("modes %q: got %q, %v; want a reset", modes, got, err)
		}
	}
}

func TestMessageWithoutNegativeACKIsRetried(t *testing.T) {
	t.Parallel()
	l := startLocation(t, nil)
	p := l.connect()
	p.send(adt("1", "SU|NE"))
	l.Answer(l.NextRequest("in"), sdk.Answer{Outcome: sdk.Unavailable})
	l.Answer(l.NextRequest("in"), sdk.Answer{Outcome: sdk.Accepted})
	p.wantMSA(t, "CA|1")
}

func TestKeyCoversContentAndPropertiesOnlyTheHeader(t *testing.T) {
	t.Parallel()
	l := startLocation(t, nil)
	p, first := l.connect(), adt("7", "")
	messages, keys := []string{first, strings.Replace(first, "Jane", "John", 1), first}, []string{}
	for _, message := range messages { // without waiting for ACKs
		p.send(message)
	}
	for _, message := range messages {
		r := l.NextRequest("in")
		content, err := l.Take("in", r.Key)
		check(t, err)
		all := fmt.Sprint(r.Key, content.Context)
		if string(content.Parts[0].Content) != message || r.Remember != 24*time.Hour || content.Context["mllp.trigger_event"] != "A01" ||
			!strings.Contains(r.Key, "HIS|WARD|7#") || strings.Contains(all, "Doe") || strings.Contains(all, "password") {
			t.Fatalf("got %+v with %q", r, content.Parts[0].Content)
		}
		keys = append(keys, r.Key)
		l.Answer(r, sdk.Answer{Outcome: sdk.Accepted})
		p.wantMSA(t, "AA|7")
	}
	if keys[0] == keys[1] || keys[0] != keys[2] {
		t.Errorf("keys are %q; want only the first and the last to be equal", keys)
	}
}

func TestBadInputAndPause(t *testing.T) {
	t.Parallel()
	l := startLocation(t, props{"max_size": 1024})
	p := l.connect()
	p.send("hello")
	p.wantMSA(t, "AE||Expected")
	p.send(adt("", ""))
	p.wantMSA(t, "AE||Message control ID")
	l.Pause("in", true)
	l.WaitStopped("in")
	p.send(adt("1", ""))
	p.wantMSA(t, "AR|1")
	_, _ = io.WriteString(p, "\x0b"+adt("2", "")+strings.Repeat("x", 1024)) // the frame never ends
	p.wantMSA(t, "AE|2|Message exceeds 1024 bytes")
}

func TestFrameWithoutFinalCRIsRefusedWithTheCause(t *testing.T) {
	t.Parallel()
	p := startLocation(t, props{"timeout": "2s"}).connect()
	_, _ = io.WriteString(p, "\x0b"+adt("1", "")+"\x1c")
	p.wantMSA(t, "AR|1|Frame must end")
}

func TestConnectionLimits(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		props props
		text  string
	}{
		"address not allowed": {props{"allow": []string{"127.0.0.2/31"}}, "\x0bhello\x1c\r"},
		"too many":            {props{"max_connections": 1}, "\x0bhello\x1c\r"},
		"idle":                {props{"idle_timeout": "10ms"}, ""},
		"slow":                {props{"timeout": "10ms"}, "\x0bMSH"},
		"not MLLP":            {nil, "GET / HTTP/1.1\r\n"},
	} {
		l := startLocation(t, c.props)
		l.connect()
		p := l.connect()
		_, _ = io.WriteString(p, c.text)
		if got, err := p.next(); err == nil || errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("%s: got %q, %v; want a closed connection", name, got, err)
		}
	}
}

func TestListenerMustRestrictSenders(t *testing.T) {
	for properties, valid := range map[string]bool{
		``: false, `,"certificate":"c","key":"k"`: false, `,"client_ca_file":"/ca"`: false, `,"allow":["lab"]`: false,
		`,"auth":"none","allow":["::1"]`: false, `,"auth":"none"`: true, `,"allow":["::1","10.0.0.0/8"]`: true,
		`,"certificate":"c","key":"k","client_ca_file":"/ca"`: true,
	} {
		if _, err := sdk.DecodeProperties[receiveProperties]([]byte(`{"listen":":2575"` + properties + `}`)); (err == nil) != valid {
			t.Errorf("%s: got %v", properties, err)
		}
	}
}

func TestClientCertificates(t *testing.T) {
	t.Parallel()
	issue := func(issuer *certificates.Certificate, name string) (c *certificates.Certificate, file, key string) {
		c, err := certificates.New(issuer, func(c *x509.Certificate) { c.Subject.CommonName = name })
		check(t, err)
		file = filepath.Join(t.TempDir(), "cert")
		check(t, c.Write(file, file+".key"))
		data, err := os.ReadFile(file + ".key")
		check(t, err)
		return c, file, string(data)
	}
	ca, caFile, _ := issue(nil, "ca")
	server, _, serverKey := issue(ca, "server")
	known, _, knownKey := issue(ca, "ward")
	stranger, _, strangerKey := issue(nil, "ca")
	l := startLocation(t, props{"allow": []string{}, "certificate": string(server.PEM()), "key": serverKey, "client_ca_file": caFile})
	for _, refused := range []props{{}, {"ca_file": caFile}, {"ca_file": caFile, "client_certificate": string(stranger.PEM()), "client_key": strangerKey}} {
		refused["tls"] = "implicit"
		if err := startPort(t, l.address, refused)(adt("1", "")); !sdk.IsDisconnected(err) {
			t.Errorf("got %v; want the port to be down, without doubt", err)
		}
		refused["address"] = l.address
		await.Until(t, "the live check to blame a certificate", func() bool {
			found := adaptertest.Examine(t, adapter(), false, refused).String()
			return strings.Contains(found, "certificate") && !strings.Contains(found, "tls: none")
		})
	}
	send := startPort(t, l.address, props{"tls": "implicit", "on_close": "accept", "ca_file": caFile, "client_certificate": string(known.PEM()), "client_key": knownKey})
	for _, modes := range []string{"", "NE|NE"} {
		done := make(chan error, 1)
		go func() { done <- send(adt("2", modes)) }()
		r := l.NextRequest("in")
		l.Answer(r, sdk.Answer{Outcome: sdk.Accepted})
		if check(t, await.Receive(t, "the call to return", done)); r.Context["mllp.client"] != "CN=ward" {
			t.Errorf("properties are %v", r.Context)
		}
	}

	pair, err := tls.X509KeyPair(known.PEM(), []byte(knownKey))
	check(t, err)
	conn, err := tls.Dial("tcp", l.address, &tls.Config{Certificates: []tls.Certificate{pair}, InsecureSkipVerify: true})
	check(t, err)
	defer conn.Close()
	open := newPeer(conn)
	isAnswered := func() bool {
		open.send("not a message") // its refusal needs no runtime
		_, err := open.next()
		return err == nil
	}
	if !isAnswered() {
		t.Fatal("a trusted sender got no answer")
	}
	check(t, os.WriteFile(caFile, stranger.PEM(), 0o600))
	await.Until(t, "the open connection of a removed sender ends", func() bool { return !isAnswered() })
}
