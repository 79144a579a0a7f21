package main

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// flagCase proves that flags of one command take effect. The command runs once without any of
// them and once with each, every time in a new directory.
type flagCase struct {
	command string
	// args follow the command. ${NAME} is replaced with the value that setup returns.
	args string
	// setup creates what one run needs.
	setup func(*testing.T) map[string]string
	// limit interrupts commands that do not exit by themselves. It applies to the run without a
	// flag. The other runs are interrupted when their requests show the effect.
	limit time.Duration
	// effects maps a flag, as typed, to text that is observed with the flag and not without it.
	// With a leading "!", it is the other way around.
	effects map[string]string
}

func TestEveryFlagHasACase(t *testing.T) {
	covered := map[string]bool{}
	for _, c := range flagCases {
		cmd, _, err := newRootCommand(&cli{}).Find(strings.Fields(c.command))
		if err != nil {
			t.Fatal(err)
		}
		for typed := range c.effects {
			name, _, _ := strings.Cut(strings.TrimPrefix(typed, "--"), "=")
			owner := cmd
			for owner.HasParent() && owner.LocalFlags().Lookup(name) == nil {
				owner = owner.Parent()
			}
			covered[owner.CommandPath()+" --"+name] = true
			if twin := sameCommand[pathOf(owner)]; twin != "" {
				covered["fairlead "+twin+" --"+name] = true
			}
		}
	}
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
			name := cmd.CommandPath() + " --" + f.Name
			// Node file keys share one loader: TestRunFlagsTakeEffect checks each key, and one
			// case per command checks that the command uses that loader.
			if isNodeFileFlag(f.Name) {
				name = cmd.CommandPath() + " --node.data-dir"
			}
			elsewhere := slices.Contains(flagsTestedElsewhere, name) || slices.Contains(flagsTestedWithAdapters[cmd.CommandPath()], f.Name)
			if !covered[name] && !elsewhere && (f.Name != "yes" || removingCommands[cmd.CommandPath()] == "") {
				t.Errorf("%s has no entry in flagCases", name)
			}
		})
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(newRootCommand(&cli{}))
}

// sameCommand maps a command to another one that the same function builds.
var sameCommand = map[string]string{"cluster token": "cluster token create"}

// flagsTestedElsewhere are covered by TestRunFlagsTakeEffect, TestGeneratedPythonStep and the tests of prompts.
// All commands share the --coverage of message export.
var flagsTestedElsewhere = []string{"fairlead cluster set --yes", "fairlead cluster unset --yes", "fairlead events --coverage", "fairlead message erase --coverage", "fairlead message list --coverage", "fairlead message resend --coverage", "fairlead message resume --yes", "fairlead step check --only", "fairlead run --config", "fairlead run --node.data-dir", "fairlead run --stop-timeout", "fairlead run --no-guardian"}

// flagsTestedWithAdapters are covered by integration/develop and integration/migrate.
var flagsTestedWithAdapters = map[string][]string{
	"fairlead dev":  {"values", "set", "application", "secret", "adapters", "command-dir", "listen", "debug"},
	"fairlead test": {"values", "set", "application", "secret", "adapters", "command-dir", "run", "update", "junit"},

	"fairlead import bindings": {"culture", "unenlisted", "require-flow"}, // shared with import biztalk
	"fairlead import biztalk":  {"dir", "application", "environment", "bindings", "adapters", "timezone", "clustered", "drive", "broker", "culture", "plain-xml", "unenlisted", "require-flow"},
	"fairlead import tests":    {"values", "set", "application", "secret", "adapters", "command-dir", "received", "sent", "ignore", "ignore-port", "name"},
}

func nodeFileFlags() *pflag.FlagSet {
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	must(config.AddFlags(flags))
	return flags
}

func isNodeFileFlag(name string) bool { return nodeFileFlags().Lookup(name) != nil }

func TestFlagsTakeEffect(t *testing.T) {
	for _, c := range flagCases {
		t.Run(c.command, func(t *testing.T) {
			without := c.observe(t, "")
			for typed, effect := range c.effects {
				has, lacks := c.observe(t, typed), without
				text, removed := strings.CutPrefix(effect, "!")
				if removed {
					has, lacks = lacks, has
				}
				if !strings.Contains(has, text) || strings.Contains(lacks, text) {
					t.Errorf("%s has no effect: want %q in\n%.1500s\nand not in\n%.1500s", typed, text, has, lacks)
				}
			}
		})
	}
}

// observe runs the command and returns all that it did: output, requests, programs and files.
func (c flagCase) observe(t *testing.T, flag string) (observed string) {
	t.Helper()
	dir, source := t.TempDir(), must2(os.Getwd())
	values := map[string]string{}
	if c.setup != nil {
		values = c.setup(t)
	}
	values["REPO"] = filepath.Join(source, "../..")
	must(os.Chdir(dir))
	defer func() { must(os.Chdir(source)) }()
	for name, content := range flagFixtures {
		write(t, name, content)
	}
	fixture := func(path string) bool { _, ok := flagFixtures[path]; return ok }

	proxy := newRecordingProxy(t, serve(t, healthyNode()))
	env := environment{
		getenv: func(name string) string {
			return map[string]string{addressEnv: proxy.URL, passphraseEnv: values["PASSPHRASE"]}[name]
		},
		goInstall:   fakeInstall,
		execProgram: func(_ string, args []string) error { observed += fmt.Sprintln("exec", args); return nil },
	}
	limit := time.Minute
	if c.limit > 0 && flag == "" {
		limit = c.limit
	}
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer cancel()
	if c.limit > 0 && flag != "" {
		watcher.Go(func() {
			await.Every(ctx, 10*time.Millisecond, limit, func() bool { return strings.Contains(proxy.requests(), c.effects[flag]) })
			cancel()
		})
	}
	r := fairleadContext(ctx, env, strings.Fields(os.Expand(c.command+" "+c.args+" "+flag, func(name string) string { return values[name] }))...)
	observed += fmt.Sprintf("exit %d\n%s%s%s", r.code, r.err, proxy.requests(), r.out)
	must(filepath.WalkDir(".", func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() && !fixture(path) {
			observed += fmt.Sprintf("file %s\n%s\n", path, readable(read(t, path)))
		}
		return err
	}))
	return observed
}

// readable drops the bytes of binary files that are not text.
func readable(data []byte) []byte {
	return slices.DeleteFunc(data, func(b byte) bool { return b != '\n' && (b < ' ' || b > '~') })
}

func must2[T any](v T, err error) T {
	must(err)
	return v
}

// recordingProxy records the requests that it forwards to a node's socket.
type recordingProxy struct {
	*httptest.Server
	mu  sync.Mutex
	log strings.Builder
}

func newRecordingProxy(t *testing.T, address string) *recordingProxy {
	// Without keep-alives, the node may answer and close the socket before the body is written.
	transport := &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return (&net.Dialer{}).DialContext(ctx, "unix", strings.TrimPrefix(address, "unix:"))
	}}
	t.Cleanup(transport.CloseIdleConnections)
	forward := &httputil.ReverseProxy{
		Rewrite:      func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", "localhost" },
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) },
		Transport:    transport,
	}
	p := &recordingProxy{}
	p.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		p.mu.Lock()
		fmt.Fprintf(&p.log, "%s %s %s\n", r.Method, r.URL, body)
		if token := r.Header.Get("Authorization"); token != "" {
			fmt.Fprintln(&p.log, token)
		}
		p.mu.Unlock()
		if answer, ok := cannedAnswers[r.Method+" "+r.URL.Path]; ok {
			w.Header().Set("Content-Type", "application/json")
			w.Header().Set("Fairlead-Content-Parts", "1")
			w.Header().Set("Fairlead-Content-Port", r.URL.Query().Get("port"))
			fmt.Fprint(w, answer)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(p.Close)
	return p
}

func (p *recordingProxy) requests() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.log.String()
}

func TestRunFlagsTakeEffect(t *testing.T) {
	t.Chdir(t.TempDir())
	write(t, "node.yaml", "node: {name: from-file, data_dir: data}\n")
	// start returns the error of a run whose node reports its settings, or else hangs in Stop.
	start := func(hang bool, args ...string) string {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		c := &cli{env: environment{out: io.Discard, err: io.Discard, getenv: func(string) string { return "" }}}
		cmd := newRunCommand(c, func(cfg *config.Node, _ *slog.Logger, _ attachments) (daemon, error) {
			if !hang {
				return nil, fmt.Errorf("settings %+v", *cfg)
			}
			d := newFakeDaemon()
			d.hang = true
			go func() { <-d.started; cancel() }()
			return d, nil
		})
		cmd.SilenceUsage, cmd.SilenceErrors = true, true
		// The node is created in this process only if --no-guardian takes effect.
		cmd.SetArgs(append([]string{"--no-guardian", "--config=node.yaml"}, args...))
		return fmt.Sprint(cmd.ExecuteContext(ctx))
	}
	without := start(false)
	if !strings.Contains(without, "settings {") || !strings.Contains(without, "from-file") || start(false) != without {
		t.Fatalf("want the same settings from node.yaml in every run, got %s", without)
	}
	nodeFileFlags().VisitAll(func(f *pflag.Flag) {
		values := []string{"7"}
		if f.Value.Type() == "bool" {
			values = []string{"true", "false"}
		}
		// A value either reaches the settings or is rejected by their validation.
		if !slices.ContainsFunc(values, func(v string) bool { return start(false, "--"+f.Name+"="+v) != without }) {
			t.Errorf("--%s has no effect", f.Name)
		}
	})
	began := time.Now()
	if got := start(true, "--stop-timeout=10ms"); time.Since(began) > stopTimeout/2 {
		t.Errorf("--stop-timeout has no effect: %s after %s", got, time.Since(began))
	}
}
