package main

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func controlID(message string) string { return strings.Split(message, "|")[9] }

func inDoubt(err error) bool { return err != nil && !sdk.IsPermanent(err) && !sdk.IsDisconnected(err) }

func TestReactionToNegativeACK(t *testing.T) {
	for _, c := range []struct {
		code, settings string
		want           func(error) bool
	}{
		{"AE", ``, sdk.IsPermanent}, {"CE", ``, sdk.IsPermanent}, {"AR", ``, sdk.IsBusy}, {"CR", ``, sdk.IsBusy},
		{"AE", `,"on_error":"retry"`, sdk.IsBusy}, {"AR", `,"on_reject":"suspend"`, sdk.IsPermanent},
		{"AE", `,"on_error":"accept"`, func(err error) bool { return err == nil }},
	} {
		p, err := sdk.DecodeProperties[sendProperties]([]byte(`{"address":"localhost:2575"` + c.settings + `}`))
		check(t, err)
		a, err := parseACK([]byte(ackOf(c.code, "1")))
		check(t, err)
		s := &sink{props: p, env: sdk.Env{Log: slog.New(slog.DiscardHandler)}}
		m := &sdk.Message{}
		if err := s.react(m, a); !c.want(err) {
			t.Errorf("%s with %q: got %v", c.code, c.settings, err)
		}
		if address, answer := m.Answer(); address != "mllp://localhost:2575" || !strings.HasPrefix(answer, c.code+" for control ID 1") {
			t.Errorf("%s: reported %q and %q", c.code, address, answer)
		}
	}
}

func TestOnlyTheMatchingACKCounts(t *testing.T) {
	t.Parallel()
	send := startPort(t, startReceiver(t, func(p *peer, _ int, message string) {
		p.send(ackOf("AA", "earlier"))
		if controlID(message) == "1" {
			p.send(ackOf("AE", "1"))
		} else {
			p.Close()
		}
	}), nil)
	if err := send(adt("1", "")); !sdk.IsPermanent(err) || !strings.Contains(err.Error(), "remote text") {
		t.Errorf("got %v; want the AE", err)
	}
	for _, modes := range []string{"", "NE|NE"} {
		if err := send(adt("2", modes)); !inDoubt(err) || !strings.Contains(err.Error(), `MSA-2 "earlier"`) {
			t.Errorf("got %v; want doubt", err)
		}
	}
}

func TestTimeoutClosesTheConnectionWithoutResending(t *testing.T) {
	t.Parallel()
	after := make(chan error, 1)
	send := startPort(t, startReceiver(t, func(p *peer, _ int, _ string) {
		_, err := p.next()
		after <- err
	}), props{"timeout": "200ms"})
	var err error
	await.Until(t, "the port connects", func() bool { // on a busy machine, that can exceed the timeout
		err = send(adt("1", ""))
		return !sdk.IsDisconnected(err)
	})
	if !inDoubt(err) {
		t.Fatalf("got %v; want doubt", err)
	}
	if err := await.Receive(t, "the receiver's next read", after); !errors.Is(err, io.EOF) {
		t.Errorf("the receiver read on with %v; want EOF", err)
	}
}

func TestConnectionIsReusedOnlyWhenNoACKCanBeMistaken(t *testing.T) {
	t.Parallel()
	var last atomic.Int64
	send := startPort(t, startReceiver(t, func(p *peer, connection int, message string) {
		last.Store(int64(connection))
		if strings.Contains(message, "|AL|") {
			p.send(ackOf("CA", controlID(message)))
		} else if !strings.Contains(message, "|NE|NE") {
			p.send(ackOf("AA", controlID(message)))
		}
	}), props{"on_close": "accept", "application_ack": "ignore"})
	var got []int64
	for _, message := range []string{adt("1", ""), adt("2", "AL|NE"), adt("2", ""), adt("3", "AL|AL"), adt("4", "NE|NE"), adt("5", ""), adt("6", ""), adt("5", "")} {
		check(t, send(message))
		got = append(got, last.Load())
	}
	if want := []int64{1, 1, 2, 2, 2, 3, 3, 4}; !slices.Equal(got, want) {
		t.Errorf("connections are %v, want %v", got, want)
	}
}

func TestContentIsCheckedAndNormalized(t *testing.T) {
	t.Parallel()
	clean := adt("1", "")
	send := startPort(t, startReceiver(t, func(p *peer, _ int, message string) {
		if message != clean {
			t.Errorf("received %q", message)
		}
		p.send(ackOf("AA", "1"))
	}), props{"max_size": 1024})
	for _, ending := range []string{"\r", "\n", "\r\n"} {
		check(t, send("\ufeff"+strings.ReplaceAll(clean, "\r", ending)))
	}
	for content, want := range map[string]string{
		"": "MSH segment", "FHS|^~\\&\r" + clean: "batches", clean + clean: "several", adt("", ""): "MSH-10",
		clean + "\x1c\r": "framing", fmt.Sprintf("%s%1024s", clean, ""): "max_size",
	} {
		if err := send(content); !sdk.IsPermanent(err) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v; want %q", content, err, want)
		}
	}
}

func TestACKIsTheResponse(t *testing.T) {
	t.Parallel()
	address := startReceiver(t, func(p *peer, _ int, message string) { p.send(ackOf(controlID(message), controlID(message))) })
	h := adaptertest.Start(t, adapter(), adaptertest.Endpoint{Name: "out", Properties: props{"address": address, "tls": "none"}})
	for _, code := range []string{"AA", "AE"} {
		r, err := h.SendForResponse("out", adaptertest.Message{ID: code, Parts: []adaptertest.Part{{Content: []byte(adt(code, ""))}}})
		if (err == nil) != (code == "AA") || r == nil || string(r.Body) != ackOf(code, code) || r.Context["mllp.ack_code"] != code {
			t.Errorf("%s: got %+v, %v", code, r, err)
		}
	}
}

func TestPaddedControlIDsMatch(t *testing.T) {
	t.Parallel()
	send := startPort(t, startReceiver(t, func(p *peer, _ int, _ string) { p.send(ackOf("AA", "7 ")) }), nil)
	check(t, send(adt("7", "")))
	check(t, send(adt("7   ", "")))
}
