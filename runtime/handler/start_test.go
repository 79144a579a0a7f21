package handler

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/internal/filesum"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestStartErrors(t *testing.T) {
	rows := []struct {
		name, role string
		change     func(*testing.T, *Spec)
		is         error
		want       []string
	}{
		{name: "missing", role: "good", is: ErrNotFound,
			change: func(t *testing.T, s *Spec) { s.Binary.Path = "/nowhere/" + Prefix + "good" },
			want: []string{"adapter good: fairlead-adapter-good not found in /nowhere; ",
				"install it there or add its directory to node.adapter_dirs"}},
		{name: "not executable", role: "good",
			change: func(t *testing.T, s *Spec) { s.Binary.Path = write(t, "good", "#!/bin/sh\n", 0o640) },
			want:   []string{"is not executable (mode 0640); run chmod +x /"}},
		{name: "a directory", role: "good",
			change: func(t *testing.T, s *Spec) { s.Binary.Path = t.TempDir() },
			want:   []string{"is not a regular file"}},
		{name: "wrong checksum", role: "good", is: ErrChecksum,
			change: func(t *testing.T, s *Spec) { s.Binary.SHA256 = strings.Repeat("ab", 32) },
			want:   []string{"expected abababababab)", "restart the node"}},
		{name: "garbage", role: "good", is: ErrNotPlugin,
			change: func(t *testing.T, s *Spec) { replace(t, s, "\x7fELF garbage") },
			want:   []string{"is not an executable for "}},
		{name: "missing interpreter", role: "good",
			change: func(t *testing.T, s *Spec) { replace(t, s, "#! /nowhere/python3 -u\n") },
			want:   []string{`needs the interpreter "/nowhere/python3", which does not exist`}},
		{name: "script with Windows line endings", role: "good",
			change: func(t *testing.T, s *Spec) { replace(t, s, "#!/bin/sh\r\n") },
			want:   []string{`needs the interpreter "/bin/sh\r"`}},
		{name: "script printing rubbish", role: "good", is: ErrNotPlugin,
			change: func(t *testing.T, s *Spec) { replace(t, s, "#!/bin/sh\necho welcome\n") },
			want:   []string{`is not a fairlead adapter: it printed "welcome" instead of a handshake`}},
		{name: "too many lines before the handshake", role: "garrulous", is: ErrNotPlugin,
			want: []string{`it printed "library loaded"`, "within 100 lines"}},
		{name: "dies after printing", role: "good",
			change: func(t *testing.T, s *Spec) { replace(t, s, "#!/bin/sh\necho welcome\necho no license >&2\nexit 4\n") },
			want:   []string{"exit status 4", "no license"}},
		{name: "closes its output", role: "mutest", is: ErrNotPlugin,
			want: []string{"it closed its standard output without a handshake"}},
		{name: "other protocol version", role: "future", is: ErrProtocol,
			want: []string{"uses protocol version 3, but this version of fairlead supports 1 to 2"}},
		{name: "no protocol version", role: "unversioned", is: ErrProtocol,
			want: []string{"declares no protocol version", "VersionedPlugins: wire.ServerPlugins(server)"}},
		{name: "dies at start", role: "crash",
			want: []string{"adapter crash (pid ", "exited during startup: exit status 3", "cannot find the frobnicator"}},
		{name: "panics at start", role: "panic",
			want: []string{"exit status 2", "panic: no frobnicator at all"}},
		{name: "silent at start", role: "silent", is: ErrStartTimeout,
			change: func(t *testing.T, s *Spec) { s.times.start = 300 * time.Millisecond },
			want:   []string{"did not respond within 300ms"}},
		{name: "silent after its handshake", role: "deaf", is: ErrStartTimeout,
			change: func(t *testing.T, s *Spec) { s.times.start = 300 * time.Millisecond },
			want:   []string{"did not respond within 300ms"}},
		{name: "describe fails", role: "undescribed",
			want: []string{"adapter undescribed: describe: the frobnicator is not described"}},
		{name: "dies while describing", role: "dies-describing",
			want: []string{"exited during startup: exit status 5"}},
		{name: "dies between handshake and connection", role: "brief",
			want: []string{"exited during startup: exit status 6"}},
		{name: "calls itself something else", role: "misnamed",
			want: []string{`reports its name as "other"; rename the file to fairlead-adapter-other`}},
		{name: "schema is not JSON", role: "shameless", want: []string{"is not valid JSON"}},
		{name: "another version than found", role: "good",
			change: func(t *testing.T, s *Spec) { s.Binary.Version = "1.0.0" },
			want:   []string{"reports version 1.2.3, but was version 1.0.0"}},
		{name: "never ready", role: "unready", is: ErrStartTimeout,
			change: func(t *testing.T, s *Spec) { s.times.ready = 200 * time.Millisecond },
			want:   []string{"did not become ready within 200ms"}},
		{name: "closes its stream but keeps running", role: "hangs-up",
			want: []string{"kept running after its stream ended: the frobnicator was refused"}},
		{name: "lease has ended", role: "good", is: ErrLeaseEnded,
			change: func(t *testing.T, s *Spec) { s.Lease = bootclock.Now },
			want:   []string{"adapter good: not started"}},
		{name: "unusable at the scan", role: "good",
			change: func(t *testing.T, s *Spec) { s.Binary.Err = errors.New("known to be bad") },
			want:   []string{"known to be bad"}},
	}
	for _, r := range rows {
		t.Run(r.name, func(t *testing.T) {
			s, _, _ := spec(t, r.role)
			if r.change != nil {
				r.change(t, &s)
			}
			err := mustFail(t, s)
			if r.is != nil && !errors.Is(err, r.is) {
				t.Errorf("got %v, want it to be %v", err, r.is)
			}
			wantText(t, err.Error(), r.want...)
		})
	}
}

func TestProgramPrintingRubbishTimesOutOnce(t *testing.T) {
	s, _, log := spec(t, "rubbish")
	s.times.start = time.Hour // the test triggers the timeout
	ctx, timeOut := context.WithCancelCause(t.Context())
	defer timeOut(nil)
	failed := make(chan error, 1)
	go func() {
		_, err := Start(ctx, s)
		failed <- err
	}()
	eventually(t, "the program has printed", func() bool { return strings.Contains(log.String(), "Hello") })
	timeOut(ErrStartTimeout)
	err := await(t, failed, "the start to fail")
	if !errors.Is(err, ErrNotPlugin) || worthRetrying(err) {
		t.Fatalf("got %v, want ErrNotPlugin and no further attempt", err)
	}
	wantText(t, err.Error(), `it printed "Hello, what would you like`)
	checkNothingLeft(t, s.RuntimeDir, 0)
}

func TestOutputBeforeTheHandshakeIsLogged(t *testing.T) {
	s, _, log := spec(t, "chatty")
	start(t, s)
	if got := strings.Count(log.String(), "library loaded"); got != maxStrayLines {
		t.Errorf("logged %d lines, want %d", got, maxStrayLines)
	}
}

func write(t *testing.T, role, content string, mode os.FileMode) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), Prefix+role)
	if err := os.WriteFile(path, []byte(content), mode); err != nil {
		t.Fatal(err)
	}
	return path
}

// replace replaces the binary of s by a file with the given content, and pins that.
func replace(t *testing.T, s *Spec, content string) {
	t.Helper()
	s.Binary.Path = write(t, s.Binary.Name, content, 0o755)
	f, err := os.Open(s.Binary.Path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if s.Binary.SHA256, err = filesum.Of(f); err != nil {
		t.Fatal(err)
	}
}

func TestStartHonorsContext(t *testing.T) {
	s, _, _ := spec(t, "silent")
	ctx, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
	defer cancel()
	begun := time.Now()
	_, err := Start(ctx, s)
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want deadline exceeded", err)
	}
	if took := time.Since(begun); took > 3*time.Second {
		t.Errorf("took %v", took)
	}
	checkNothingLeft(t, s.RuntimeDir, 0)
}

func TestSocketPathFitsWithLongRuntimeDir(t *testing.T) {
	long := filepath.Join(shortDir(t), strings.Repeat("x", 100))
	if err := os.Mkdir(long, 0o700); err != nil {
		t.Fatal(err)
	}
	s, _, _ := spec(t, "good")
	s.RuntimeDir = long
	h := start(t, s)
	info, err := os.Stat(h.inst.dir.path)
	if err != nil {
		t.Fatal(err)
	}
	if got := info.Mode().Perm(); got != 0o700 {
		t.Errorf("mode of the socket's directory is %o, want 700", got)
	}
	if strings.HasPrefix(h.inst.dir.path, long) {
		t.Errorf("socket in %s does not fit", h.inst.dir.path)
	}
}

func TestRejectedEndpointsDoNotFailStart(t *testing.T) {
	s, _, _ := spec(t, "good")
	s.Endpoints = []*adapterpb.Endpoint{{Name: "fine"}, {Name: "bad"}}
	h := start(t, s)
	r := h.Ready().GetRejected()
	if len(r) != 1 || r[0].GetEndpoint() != "bad" || r[0].GetError().GetText() != "no such frobnicator" {
		t.Errorf("rejected: %v", r)
	}
}

func TestPluginGetsAReducedEnvironment(t *testing.T) {
	t.Setenv("FAIRLEAD_TEST_SECRET", "hunter2")
	s, heard, _ := spec(t, "good")
	h := start(t, s)
	poll(t, h, "env")
	env := heard.state(t, "env")
	wantText(t, env, "PATH=", "PLUGIN_UNIX_SOCKET_DIR="+s.RuntimeDir)
	if strings.Contains(env, "hunter2") {
		t.Error("a variable of ours reached the plugin")
	}
}

func TestPluginInheritsGivenFiles(t *testing.T) {
	lock := filepath.Join(t.TempDir(), "lock")
	if err := os.WriteFile(lock, []byte("the lock"), 0o600); err != nil {
		t.Fatal(err)
	}
	f, err := os.Open(lock)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	s, heard, _ := spec(t, "good")
	s.Inherit = []*os.File{f}
	h := start(t, s)
	poll(t, h, "inherited")
	if got := heard.state(t, "inherited"); got != "the lock" {
		t.Errorf("descriptor 3 reads %q", got)
	}
}

// A file that replaces the binary after its check must not run.
func TestFileIsExecutedThroughItsCheckedDescriptor(t *testing.T) {
	good := binary(t, "good")
	path := filepath.Join(t.TempDir(), Prefix+"good")
	if err := os.Link(good.Path, path); err != nil {
		t.Skip("needs hard links:", err)
	}
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte("#!/bin/sh\necho swapped\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	p := newProcess(launchSpec{name: "good", path: path, log: orDiscard(nil)}, shortDir(t))
	pp, err := newPipes()
	if err != nil {
		t.Fatal(err)
	}
	forked := make(chan error, 1)
	go p.run(f, pp, forked)
	if err := await(t, forked, "the fork"); err != nil {
		t.Fatal(err)
	}
	pp.closeChild()
	go p.drain(pp)
	await(t, p.drained, "the end of the process")
	// Without the handshake's cookie, the adapter prints an explanation and exits; the
	// script would have printed its line.
	if p.handshake != "" {
		t.Errorf("the swapped file ran: it printed %q", p.handshake)
	}
	wantText(t, p.exitError(true).Error(), "exit status 1", "This binary is a plugin")
}
