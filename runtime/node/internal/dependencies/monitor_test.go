package dependencies

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestThreshold(t *testing.T) {
	// Checks: + passes, - fails, u finds no mount. States: ? pending, m met, F failed.
	for checks, want := range map[string]string{"+--+--+": "mmmmmmm", "+---++-+++": "mmmFFFFFFm", "---": "??F", "-+": "?m", "+u+": "mFF"} {
		var s state
		got := ""
		for _, c := range checks {
			s = s.after(map[rune]error{'-': errors.New("refused"), 'u': errNotMounted}[c], 3, time.Now())
			switch {
			case s.since.IsZero():
				got += "?"
			case s.failure != "":
				got += "F"
			default:
				got += "m"
			}
			if mayStart := c == '+' && s.failure == ""; mayStart != (s.err() == nil) {
				t.Errorf("%s: after %s, err is %v", checks, got, s.err())
			}
		}
		if got != want {
			t.Errorf("%s: got %s, want %s", checks, got, want)
		}
	}
}

func onMount(every time.Duration) []config.HostDependency {
	h := config.Host{DependsOn: []config.Dependency{{Mount: "/mnt/edi", Every: sdk.Duration(every), Timeout: sdk.Duration(time.Second), Threshold: 3}}}
	d := &config.Deployment{Hosts: map[string]config.Host{"a": h, "b": h}}
	return append(d.DependenciesOf("a"), d.DependenciesOf("b")...)
}

func monitor(run func() error) *Monitor {
	m := New(Config{Log: slog.New(slog.DiscardHandler)})
	m.checker.run = func(context.Context, config.Dependency) error { return run() }
	return m
}

func TestHungCheckRunsOnceAndRecovers(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		var calls atomic.Int32
		responds := make(chan struct{})
		m := monitor(func() error { calls.Add(1); <-responds; return nil })
		m.follow(t.Context(), onMount(time.Second))
		time.Sleep(time.Minute)
		wanted := onMount(2 * time.Second)
		m.follow(t.Context(), wanted)
		if got := m.results(wanted)[wanted[1].ID].GetError(); got != "no response within 1s" {
			t.Errorf("after a redeployment, the error is %q", got)
		}
		time.Sleep(time.Minute)
		if calls.Load() != 1 {
			t.Errorf("%d blocked calls, want 1", calls.Load())
		}
		close(responds)
		time.Sleep(10 * time.Second)
		if err := m.checkAll(t.Context(), wanted); err != nil {
			t.Error(err)
		}
		m.follow(t.Context(), nil)
		m.running.Wait()
	})
}

func TestStartChecksTheMountAgain(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		var result error
		m, wanted := monitor(func() error { return result }), onMount(time.Hour)
		if m.checkAll(t.Context(), wanted) == nil {
			t.Error("the host may start before the first check")
		}
		m.follow(t.Context(), wanted)
		synctest.Wait()
		result = errNotMounted
		if err := m.checkAll(t.Context(), wanted); !errors.Is(err, errNotMounted) {
			t.Errorf("got %v", err)
		}
	})
}

func TestPlainDirectoryIsNotMounted(t *testing.T) {
	if err := checkMount(t.TempDir()); !errors.Is(err, errNotMounted) {
		t.Errorf("got %v", err)
	}
}

func TestPort(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if err := checkPort(t.Context(), l.Addr().String()); err != nil {
		t.Error(err)
	}
	l.Close()
	if err := checkPort(t.Context(), l.Addr().String()); err == nil || strings.Contains(err.Error(), "127.") {
		t.Errorf("closed port: %v", err)
	}
}
