// Package demo demonstrates failover on one machine. Three nodes move files from an FTP server
// and emails from a POP3 server to a JetStream stream while the demo kills the owner and moves
// the work. It then compares the inputs with the outputs.
package demo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/demo/options"
	"github.com/fairlead-io/fairlead/demo/popd"
)

// Options holds the demo's flags and environment.
type Options struct {
	options.Options
	// Binary is the path of the fairlead program.
	Binary string
	Out    io.Writer
}

// Failover describes one fault and the takeover that followed.
type Failover struct {
	Cause string `json:"cause"`
	Group string `json:"group"`
	From  string `json:"from"`
	To    string `json:"to"`
	// GapMS is the time from the fault to the new owner's login at the FTP server.
	GapMS int64 `json:"gap_ms"`
}

// Result is the outcome of the demo.
type Result struct {
	ItemsIn     int        `json:"items_in"`
	MessagesOut int        `json:"messages_out"`
	Lost        int        `json:"lost"`
	Duplicated  int        `json:"duplicated"`
	Failovers   []Failover `json:"failovers"`
	OK          bool       `json:"ok"`
}

// ErrVerdict is returned if any item was lost or duplicated.
var ErrVerdict = errors.New("demo failed: items were lost or duplicated")

const (
	user, password = "demo", "demo-secret"
	stream         = "DEMO"
	group, host    = "edi", "intake"
	seed           = 20260101
	maxLogins      = 10_000
	// startTimeout is how long the cluster's start or a takeover may take. Emulated nodes on a busy
	// machine need over 30 seconds to load their adapters.
	startTimeout = 3 * time.Minute
	// settleTimeout is how long the last items may take after the last fault.
	settleTimeout = 60 * time.Second
)

// Run runs the demo.
func Run(ctx context.Context, o Options) error {
	if err := o.check(); err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "fairlead-demo-")
	if err != nil {
		return fmt.Errorf("create the demo directory: %w", err)
	}
	defer os.RemoveAll(dir)
	s, err := newStage(o, dir)
	if err != nil {
		return err
	}
	defer s.close()
	r, err := s.play(ctx)
	if err != nil {
		return err
	}
	if err := s.report(r); err != nil {
		return err
	}
	if o.Keep {
		if err := s.linger(ctx); err != nil {
			return err
		}
	}
	if !r.OK {
		return ErrVerdict
	}
	return nil
}

func (o Options) check() error {
	switch o.Cause {
	case "kill", "stop", "move":
	case "partition":
		return errors.New("--cause partition is not supported because it needs network namespaces; use kill, stop or move")
	default:
		return fmt.Errorf("invalid --cause %q: use kill, stop or move", o.Cause)
	}
	if o.Nodes < 3 {
		return fmt.Errorf("invalid --nodes %d: a cluster needs at least 3 nodes to survive the loss of one", o.Nodes)
	}
	if o.Items < 1 || o.Rate < 1 || o.Size < 0 {
		return errors.New("--items and --rate must be at least 1, and --size must not be negative")
	}
	return nil
}

// stage holds the servers and the cluster that run during the demo.
type stage struct {
	o       Options
	dir     string
	ftp     *ftpd.Server
	pop     *popd.Server
	nats    *natsd.Server
	cluster *cluster.Cluster
	files   []cluster.Item
	mails   []cluster.Item
	out     *collector
	mu      sync.Mutex
	logins  []time.Time // at the FTP server
}

func newStage(o Options, dir string) (s *stage, err error) {
	s = &stage{
		o: o, dir: dir,
		files: cluster.Files(seed, o.Items, o.Size), mails: cluster.Mails(seed, (o.Items+4)/5),
	}
	defer func() {
		if err != nil {
			s.close()
		}
	}()
	if err = os.MkdirAll(s.outbox(), 0o700); err != nil {
		return nil, err
	}
	s.ftp, err = ftpd.Start(ftpd.Config{Root: filepath.Join(dir, "ftp"), User: user, Password: password, Log: s.noteFTP})
	if err != nil {
		return nil, fmt.Errorf("start the FTP server: %w", err)
	}
	if s.pop, err = popd.Start(popd.Config{User: user, Password: password}); err != nil {
		return nil, fmt.Errorf("start the POP3 server: %w", err)
	}
	s.nats, err = natsd.Start(natsd.Config{Dir: filepath.Join(dir, "nats"), MaxPayload: max(o.Size, 1<<20) + 64<<10})
	if err != nil {
		return nil, fmt.Errorf("start the JetStream broker: %w", err)
	}
	if s.out, err = newCollector(s.nats.URL()); err != nil {
		return nil, err
	}
	s.cluster, err = cluster.Start(cluster.Config{Binary: o.Binary, Adapters: o.Adapters, Dir: dir, Nodes: o.Nodes, OpenConsole: true, OwnKey: true})
	return s, err
}

func (s *stage) outbox() string { return filepath.Join(s.dir, "ftp", "out") }

func (s *stage) close() {
	if s.cluster != nil {
		_ = s.cluster.Close()
	}
	if s.out != nil {
		s.out.close()
	}
	if s.nats != nil {
		s.nats.Stop()
	}
	if s.pop != nil {
		_ = s.pop.Stop()
	}
	if s.ftp != nil {
		_ = s.ftp.Stop()
	}
}

func (s *stage) say(format string, args ...any) {
	if !s.o.JSON {
		fmt.Fprintf(s.o.Out, format, args...)
	}
}

// deployment returns the demo's deployment file.
func (s *stage) deployment() string {
	return fmt.Sprintf(`hosts:
  %s: {clustered: true, group: %s}
  mail: {clustered: true, group: %s}
  outbound: {clustered: false}
receive_locations:
  supplier-files:
    host: %s
    adapter: ftp
    endpoint: {address: %q, user: %s, password: %s, directory: /out, stable_for: 0s}
    schedule: {every: 500ms}
    to: [stream]
  supplier-mails:
    host: mail
    adapter: pop3
    endpoint: {address: %q, user: %s, password: %s}
    schedule: {every: 500ms}
    to: [stream]
send_ports:
  stream:
    host: outbound
    adapter: queue
    endpoint: {broker: %q, stream: %s, subject: demo.in, allow_loss: true} # the demo limits the size of the stream
    retry: {attempts: 3, interval: 1s}
`, host, group, group, host, s.ftp.Addr(), user, password, s.pop.Addr(), user, password, s.nats.URL(), stream)
}

// play generates the traffic, injects the faults and checks the deliveries.
func (s *stage) play(ctx context.Context) (*Result, error) {
	s.say("Fairlead demo: %d nodes deliver %d files (FTP) and %d emails (POP3) to a NATS JetStream stream.\n", s.o.Nodes, len(s.files), len(s.mails))
	ready, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	if err := s.cluster.Deploy(ready, "demo.yaml", s.deployment()); err != nil {
		return nil, err
	}
	st, err := s.cluster.WaitStatus(ready, "all hosts are running", cluster.Running(host, "mail", "outbound"))
	if err != nil {
		return nil, err
	}
	s.say("The cluster is up. %s is the Raft leader; %s owns group %s, which polls both sources.\n\n", st.Cluster.Leader, cluster.Owner(st, host), group)

	traffic, stop := context.WithCancel(ctx)
	var feeding sync.WaitGroup
	var feedErr error
	feeding.Go(func() { feedErr = s.feed(traffic) })
	defer func() { stop(); feeding.Wait() }()

	r := &Result{}
	total := len(s.files) + len(s.mails)
	for i, cause := range []string{s.o.Cause, s.o.Cause, "move"} {
		if err := s.out.waitFor(ctx, total*(i+1)/5, settleTimeout); err != nil {
			return nil, fmt.Errorf("before fault %d: %w", i+1, err)
		}
		f, err := s.injectFault(ctx, cause)
		if err != nil {
			return nil, err
		}
		r.Failovers = append(r.Failovers, *f)
	}
	feeding.Wait()
	if feedErr != nil {
		return nil, feedErr
	}
	if err := s.out.waitFor(ctx, total, settleTimeout); err != nil {
		s.say("%v\n", err) // the result will list the missing items
	}
	if err := s.waitEmpty(ctx); err != nil {
		s.say("%v\n", err)
	}
	hashes, err := s.out.drain(ctx)
	if err != nil {
		return nil, err
	}
	v := cluster.Judge(append(s.files, s.mails...), hashes)
	for _, p := range v.Problems {
		s.say("  %s\n", p)
	}
	r.ItemsIn, r.MessagesOut, r.Lost, r.Duplicated, r.OK = v.In, v.Out, v.Lost, v.Duplicated, v.OK()
	return r, nil
}

// feed adds the items to the sources at the configured rate. Each item appears atomically.
func (s *stage) feed(ctx context.Context) error {
	tick := time.NewTicker(time.Second / time.Duration(s.o.Rate))
	defer tick.Stop()
	mails := s.mails
	for i, f := range s.files {
		if err := s.addFile(f); err != nil {
			return err
		}
		for len(mails) > 0 && len(s.mails)-len(mails) <= i*len(s.mails)/len(s.files) {
			s.pop.Deliver(mails[0].Content)
			mails = mails[1:]
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
	for _, m := range mails {
		s.pop.Deliver(m.Content)
	}
	return nil
}

func (s *stage) addFile(f cluster.Item) error {
	staged := filepath.Join(s.dir, "staged")
	if err := os.WriteFile(staged, f.Content, 0o600); err != nil {
		return err
	}
	return os.Rename(staged, filepath.Join(s.outbox(), f.Name))
}

// faultActions describes each --cause for the progress output.
var faultActions = map[string]string{"kill": "Killed", "stop": "Froze", "move": "Moved the work off"}

// injectFault applies one fault to the owner and waits for the takeover.
func (s *stage) injectFault(ctx context.Context, cause string) (*Failover, error) {
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	st, err := s.cluster.WaitStatus(ctx, "the group has an owner", cluster.OwnedBy(host, ""))
	if err != nil {
		return nil, err
	}
	from := cluster.Owner(st, host)
	node := s.cluster.Node(from)
	at := time.Now()
	switch cause {
	case "kill":
		err = node.Kill()
	case "stop":
		err = node.Freeze(cluster.Guardian, cluster.Runtime)
	case "move":
		_, err = s.cluster.Move(ctx, host, "")
	}
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", cause, from, err)
	}
	st, err = s.cluster.WaitStatus(ctx, "another node runs "+host, cluster.OwnedBy(host, from))
	if err != nil {
		return nil, err
	}
	login, err := s.loginAfter(ctx, at)
	if err != nil {
		return nil, err
	}
	f := &Failover{Cause: cause, Group: group, From: from, To: cluster.Owner(st, host), GapMS: login.Sub(at).Milliseconds()}
	s.say("%s %s: %s took over in %d ms (%d of %d messages delivered)\n", faultActions[cause], from, f.To, f.GapMS, s.out.count(), len(s.files)+len(s.mails))
	switch cause {
	case "kill":
		err = node.Start()
	case "stop":
		err = node.Thaw(cluster.Guardian, cluster.Runtime)
	}
	if err != nil {
		return nil, fmt.Errorf("restore %s after the fault: %w", from, err)
	}
	return f, nil
}

func (s *stage) noteFTP(e ftpd.Event) {
	if e.Command != "CONNECT" {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.logins = append(s.logins[max(0, len(s.logins)-maxLogins):], e.Time)
}

// loginAfter waits for the first client that connects to the FTP server after at.
func (s *stage) loginAfter(ctx context.Context, at time.Time) (time.Time, error) {
	for {
		s.mu.Lock()
		for _, t := range s.logins {
			if t.After(at) {
				s.mu.Unlock()
				return t, nil
			}
		}
		s.mu.Unlock()
		select {
		case <-ctx.Done():
			return time.Time{}, fmt.Errorf("no node connected to the FTP server after the fault: %w", ctx.Err())
		case <-time.After(5 * time.Millisecond):
		}
	}
}

// waitEmpty waits until all delivered items have been removed from the sources.
func (s *stage) waitEmpty(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	for {
		left, err := os.ReadDir(s.outbox())
		if err != nil {
			return err
		}
		if len(left) == 0 && s.pop.Count() == 0 {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%d files and %d emails are still at their source", len(left), s.pop.Count())
		case <-time.After(50 * time.Millisecond):
		}
	}
}

func (s *stage) report(r *Result) error {
	if s.o.JSON {
		data, err := json.Marshal(r)
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(s.o.Out, "%s\n", data)
		return err
	}
	s.say("\n%d items in, %d messages out: %d lost, %d duplicated.\n", r.ItemsIn, r.MessagesOut, r.Lost, r.Duplicated)
	for _, f := range r.Failovers {
		s.say("  %-5s %s → %s: polling paused for %d ms\n", f.Cause, f.From, f.To, f.GapMS)
	}
	if r.OK {
		s.say("PASS: every item was delivered exactly once.\n")
	} else {
		s.say("FAIL: items were lost or duplicated.\n")
	}
	return nil
}
