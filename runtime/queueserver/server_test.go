package queueserver

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// TestMain acts as the queue server program when the binary is started under that name.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == Program {
		fakeServer()
		return
	}
	os.Exit(m.Run())
}

// fakeServer reports the settings that it receives until EOF. It exits with an error if the file
// "fail" exists.
func fakeServer() {
	in, out := bufio.NewScanner(os.Stdin), json.NewEncoder(os.Stdout)
	for in.Scan() {
		var s Settings
		if err := json.Unmarshal(in.Bytes(), &s); err != nil {
			os.Exit(1)
		}
		if len(os.Args) > 1 || os.Getenv("SECRET") != "" {
			s.Name = "arguments or variables"
		}
		if _, err := os.Stat(filepath.Join(s.Dir, "fail")); err == nil {
			_ = os.Remove(filepath.Join(s.Dir, "fail"))
			slog.New(slog.NewJSONHandler(os.Stderr, nil)).Error("the disk is broken")
			os.Exit(1)
		}
		_ = out.Encode(Report{Address: "127.0.0.1:1", Ready: true, Queues: []Queue{{Name: s.Name}, {Name: fmt.Sprint(s.Members)}}})
	}
}

func newServer(t *testing.T, change func(*Config)) *Server {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dirs := []string{t.TempDir(), t.TempDir()}
	if err := os.Symlink(self, filepath.Join(dirs[1], Program)); err != nil {
		t.Skipf("needs symbolic links: %v", err)
	}
	cfg := Config{
		Node: "node-a", Disk: "0a1b", Cluster: "test", Dirs: dirs, Dir: filepath.Join(t.TempDir(), "queue"), Servers: 1, MaxBytes: 1 << 30,
		Peers: func() []Peer { return nil }, Members: func() []string { return nil }, Log: slog.New(slog.DiscardHandler),
	}
	change(&cfg)
	s := New(cfg)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() { defer close(done); s.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		<-done
		if _, err := os.Stat(s.AccessFile()); err == nil {
			t.Error("the access file still exists after the server stopped")
		}
	})
	return s
}

func await(t *testing.T, s *Server, what string, ok func(Status) bool) Status {
	t.Helper()
	for end := time.Now().Add(30 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		st := s.Status()
		if ok(st) {
			return st
		}
		if time.Now().After(end) {
			t.Fatalf("timed out waiting for %s: %+v", what, st)
		}
	}
}

func running(st Status) bool { return st.State == "running" }

func TestAccessFileIsPrivate(t *testing.T) {
	s := newServer(t, func(*Config) {})
	st := await(t, s, "the server", running)
	if st.Queues[0].Name != "node-a_0a1b" {
		t.Errorf("the program received the name %s", st.Queues[0].Name)
	}
	t.Setenv(protocol.QueueServerEnv, s.AccessFile())
	a, err := protocol.ReadQueueAccess()
	if err != nil || a.Address != "127.0.0.1:1" || len(a.Password) < 32 || a.Replicas != 1 {
		t.Errorf("got %s, a password of %d characters, %d replicas, %v", a.Address, len(a.Password), a.Replicas, err)
	}
	if info, err := os.Stat(s.AccessFile()); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("got %v, %v", info, err)
	}
}

func TestExitedProgramIsReportedAndRestarted(t *testing.T) {
	s := newServer(t, func(c *Config) {
		if err := os.MkdirAll(c.Dir, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(c.Dir, "fail"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	})
	await(t, s, "the reason", func(st Status) bool { return st.State == "failed" && st.Reason == "the disk is broken" })
	await(t, s, "the next start", running)
}

func TestPanicIsReportedWithoutItsStack(t *testing.T) {
	p := &process{log: slog.New(slog.DiscardHandler)}
	p.relay(strings.NewReader(`{"level": "ERROR", "msg": "an earlier error"}
panic: nil pointer dereference

goroutine 91 [running]:
	server/util.go:387 +0x5c
`))
	if want := "panic: nil pointer dereference"; p.last != want {
		t.Errorf("got the reason %q, want %q", p.last, want)
	}
}

func TestProgramReceivesMembers(t *testing.T) {
	members := make(chan []string, 1)
	members <- []string{"a", "b"}
	now := []string{"a"}
	s := newServer(t, func(c *Config) {
		c.Servers = 3
		c.Peers = func() []Peer { return []Peer{{"a", "a:1", true}, {"b", "b:1", true}, {"c", "c:1", true}} }
		c.Members = func() []string { // called by one goroutine
			select {
			case now = <-members:
			default:
			}
			return now
		}
	})
	await(t, s, "the first members", func(st Status) bool { return running(st) && st.Queues[1].Name == "[a b]" })
	members <- []string{"a", "d"}
	await(t, s, "a change", func(st Status) bool { return running(st) && st.Queues[1].Name == "[a d]" })
}

func TestMissingProgramIsReported(t *testing.T) {
	s := newServer(t, func(c *Config) { c.Dirs = c.Dirs[:1] })
	await(t, s, "the reason", func(st Status) bool {
		return st.State == "failed" && strings.Contains(st.Reason, Program) && strings.Contains(st.Reason, "adapter_dirs")
	})
}
