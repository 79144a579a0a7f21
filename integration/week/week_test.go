//go:build linux

package week

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/disks"
	"github.com/fairlead-io/fairlead/internal/testkit/solo"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

const (
	nodes = 3
	// patience limits each wait. It covers two polls of any flow, but not a retry after five minutes.
	patience        = 3 * time.Minute
	statusInterval  = 2 * time.Second
	triggerInterval = 15 * time.Second
)

func TestWeek(t *testing.T) {
	if testing.Short() {
		t.Skip("runs real nodes and servers in real time")
	}
	disks.Require(t)
	solo.Require(t) // on a saturated machine, leases expire and add failovers to every mishap
	known := readKnownFailures(t)
	chosen := selected(t, "FAIRLEAD_MISHAPS", mishaps, func(m mishap) string { return m.name })
	w := start(t, selected(t, "FAIRLEAD_FLOWS", flows, func(f flow) string { return f.name }))

	w.each(t, "flows", func(a *application) {
		for _, m := range chosen {
			if m.run != nil && m.applies(a) {
				a.begin(m)
				m.run(a)
				a.finish()
			}
		}
	})
	for _, m := range chosen {
		if m.runCluster == nil || t.Failed() {
			continue
		}
		t.Run(m.name, func(t *testing.T) {
			w.each(t, "begin", func(a *application) { a.begin(m) })
			m.runCluster(t, w)
			w.each(t, "finish", (*application).finish)
		})
	}
	r := results{failures: map[failure][]string{}, finished: map[string][]string{}}
	for _, a := range w.applications {
		maps.Copy(r.failures, a.failures)
		r.finished[a.name] = a.finished
	}
	for _, surprise := range r.surprises(known) {
		t.Error(surprise)
	}
}

// selected returns the rows of a table whose names match the regular expression in a variable.
func selected[T any](t *testing.T, variable string, table []T, name func(T) string) []T {
	pattern, err := regexp.Compile(os.Getenv(variable))
	must(t, err)
	rows := slices.DeleteFunc(slices.Clone(table), func(row T) bool { return !pattern.MatchString(name(row)) })
	if len(rows) == 0 {
		t.Fatalf("%s=%s matches nothing", variable, pattern)
	}
	return rows
}

// A week is a cluster with its applications.
type week struct {
	dir          string
	cluster      *testcluster.Cluster
	applications []*application
	// certificate identifies the servers that run in the test's process.
	certificate *certificates.Certificate
	statusCalls singleflight.Group
	nodeDisks   map[string]*disks.Disk
	// disksMade counts the disks, which alternate between the kinds.
	disksMade int
	// disturbances has everything that a healthy cluster would not do. Only TestQuiet fails on them.
	disturbances disturbances
}

func start(t *testing.T, flows []flow, options ...testcluster.Option) *week {
	testcluster.Reserve(t, options...)
	certificate, err := certificates.New(nil, nil)
	must(t, err)
	w := &week{dir: testcluster.TempDir(t), certificate: certificate}
	commands, trusted := filepath.Join(w.dir, "commands"), filepath.Join(w.dir, "trusted")
	must(t, os.MkdirAll(filepath.Join(commands, "xslt-scripts"), 0o755))
	must(t, os.Mkdir(trusted, 0o755))
	w.trust(t, string(certificate.PEM()))
	for _, f := range flows {
		w.applications = append(w.applications, newApplication(t, w, f))
	}

	w.mountNodeDisks(t)
	options = append(options, testcluster.TLS, testcluster.QueueServers, testcluster.InDir(w.dir), func(cfg *cluster.Config) {
		cfg.Wrap = func(_ int, command []string) []string {
			return append([]string{"env", "SSL_CERT_DIR=" + trusted, "FAIRLEAD_SECRETS__COMMAND_DIR=" + commands}, command...)
		}
	})
	w.cluster = testcluster.Start(t, nodes, options...)
	w.awaitCluster(t)
	for _, a := range w.applications {
		a.deploy(t)
	}
	w.awaitHosts(t, "")
	return w
}

// trust adds a certificate to the nodes' system roots.
func (w *week) trust(t *testing.T, pem string) {
	must(t, os.WriteFile(filepath.Join(w.dir, "trusted", rand.Text()), []byte(pem), 0o644))
}

// tlsConfig is for the servers and clients in the test's process.
func (w *week) tlsConfig() *tls.Config {
	roots := x509.NewCertPool()
	roots.AddCert(w.certificate.Leaf)
	return &tls.Config{Certificates: []tls.Certificate{w.certificate.Certificate}, RootCAs: roots}
}

// each runs a step for all applications side by side. It avoids t.Parallel, which is limited by the number of cores.
func (w *week) each(t *testing.T, name string, step func(*application)) {
	t.Run(name, func(t *testing.T) {
		var running sync.WaitGroup
		for _, a := range w.applications {
			running.Go(func() {
				t.Run(a.name, func(t *testing.T) {
					a.t = t
					step(a)
				})
			})
		}
		running.Wait()
	})
}

// nextStatus waits a moment and returns the status. Concurrent callers share one request.
func (w *week) nextStatus() (*api.Status, error) {
	s, err, _ := w.statusCalls.Do("", func() (any, error) {
		time.Sleep(statusInterval)
		w.statusCalls.Forget("") // later callers need a later status
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		return w.cluster.Status(ctx)
	})
	return s.(*api.Status), err
}

func (w *week) awaitCluster(t *testing.T) {
	w.cluster.AwaitVoters(t)
	w.cluster.AwaitQueueServers(t)
}

// awaitHosts waits until every host runs on a node other than except, which may be empty.
func (w *week) awaitHosts(t *testing.T, except string) {
	await.Success(t, patience, func() error {
		s, err := w.nextStatus()
		if err != nil {
			return err
		}
		for _, h := range s.Hosts {
			if h.State != "running" || h.Owner == except {
				return fmt.Errorf("host %s is %s on %q: %s", h.Name, h.State, h.Owner, h.Reason)
			}
		}
		return nil
	})
}

func (w *week) cli(t *testing.T) testcluster.CLI { return w.cluster.CLI(t, w.cluster.Nodes[0]) }

func (w *week) call(request func(context.Context, *api.Client) error) error {
	return w.cluster.CallAny(context.Background(), request)
}

func (w *week) setSecret(t *testing.T, name, value string) {
	must(t, w.call(func(ctx context.Context, c *api.Client) error { return c.SetSecret(ctx, name, value) }))
}

func readFile(t *testing.T, path ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	must(t, err)
	return string(data)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
