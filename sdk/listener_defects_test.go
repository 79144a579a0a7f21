package sdk_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// faultyListener speaks the example's protocol, and has one defect.
type faultyListener struct {
	sdk.Intake
	io.Closer
	defect string
	shared sdk.Buffer
	count  atomic.Int64
}

func withDefect(defect string) sdk.Adapter {
	options := []sdk.Option{sdk.Listens()}
	if defect == "undeclared" {
		options = nil
	}
	a := uploadAdapter
	a.Receive = sdk.Pushed(func(ctx context.Context, p uploadProperties, _ sdk.Env) (sdk.PushedSource, error) {
		listen := sdk.Listen
		if defect == "unfenced" {
			listen = func(_ context.Context, address string) (net.Listener, error) { return net.Listen("tcp", address) }
		}
		l, err := listen(ctx, p.Listen)
		if err != nil && defect == "ignores a busy address" {
			return &faultyListener{Closer: io.NopCloser(nil)}, nil
		} else if err != nil {
			return nil, err
		}
		f := &faultyListener{Closer: l, defect: defect}
		go func() {
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				go f.serve(conn)
			}
		}()
		return f, nil
	}, options...)
	return a
}

func (f *faultyListener) serve(conn net.Conn) {
	defer conn.Close()
	if f.defect != "no Begin" {
		end, _ := f.Begin()
		defer end()
	}
	r := bufio.NewReader(conn)
	request := sdk.Request{Content: new(sdk.Buffer)}
	defer request.Content.Close()
	var size int64
	if _, err := fmt.Fscanln(r, new(string), &request.Key, &size); err != nil {
		return
	}
	switch f.defect {
	case "shared buffer":
		request.Content = &f.shared
		f.shared.Truncate(0)
	case "counter":
		request.Key = fmt.Sprint(f.count.Add(1))
	case "one key":
		request.Key = "acme"
		request.Fingerprint = []byte("acme")
	}
	if _, err := io.CopyN(request.Content, r, size); err != nil && f.defect != "cut upload" {
		return
	}
	outcome := f.Submit(context.Background(), request).Outcome
	if outcome == sdk.Unavailable { // refusals during the start must not shift the counter's keys
		f.count.Add(-1)
	}
	if f.defect == "confirms "+outcome.String() {
		outcome = sdk.Accepted
	}
	fmt.Fprintln(conn, outcome)
}

func TestListenerChecksFindDefects(t *testing.T) {
	t.Parallel()
	for defect, want := range map[string]struct{ check, problem string }{
		"undeclared":             {"finishes requests that have begun", "sdk.Listens"},
		"ignores a busy address": {"opens once its address is free", "address is in use"},
		"unfenced":               {"connections stop when the lease ends", "after its lease"},
		"no Begin":               {"finishes requests that have begun", "did not wait"},
		"shared buffer":          {"keeps requests apart", "the request has"},
		"one key":                {"keeps requests apart", "the same key"},
		"counter":                {"keeps requests apart", "after a restart"},
		"cut upload":             {"submits no cut upload", "was cut"},
		"confirms undecided":     {"confirms only accepted requests", "undecided"},
		"confirms in-progress":   {"confirms no request in progress", "in-progress"},
	} {
		t.Run(defect, func(t *testing.T) {
			t.Parallel()
			checks := adaptertest.ListenerChecks(adaptertest.ListenerCase{Adapter: withDefect(defect), New: newUploadFixture})
			check := checks[slices.IndexFunc(checks, func(c adaptertest.Check) bool { return c.Name == want.check })]
			if got := fmt.Sprint(check.Try(t.Context()).Problems); !strings.Contains(got, want.problem) {
				t.Errorf("got %s, want %q", got, want.problem)
			}
		})
	}
}
