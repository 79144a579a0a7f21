package netns

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/solo"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

const (
	floating4 = "10.77.0.50"
	floating6 = "fd77::50"
	// floatingNodes is the size of the cluster. Its last node lacks CAP_NET_ADMIN, so the address moves
	// between the first two.
	floatingNodes = 3
	// floatingWithin is the time limit for each step, on a busy machine.
	floatingWithin = time.Minute
)

const floatingDeployment = `
hosts:
  intake:
    clustered: true
    address: [` + floating4 + `, {ip: "` + floating6 + `", interface: eth0}]
receive_locations:
  orders:
    host: intake
    adapter: http
    endpoint: {listen: ":8080", auth: none}
    to: [archive]
send_ports:
  archive:
    host: intake
    adapter: file
    endpoint: {directory: %q}
`

// site is a cluster with floating addresses.
type site struct {
	net *network
	c   *testcluster.Cluster
	// out is the directory of the delivered messages.
	out string
}

func newFloatingNetwork(t testing.TB) *network {
	t.Helper()
	n, err := newNetwork(floatingNodes)
	must(t, err)
	t.Cleanup(func() { must(t, n.remove()) })
	must(t, runAll("ip addr add fd77::1/64 dev br0 nodad"))
	for i := range floatingNodes {
		must(t, runAll(fmt.Sprintf("ip -n %s addr add fd77::%d/64 dev eth0 nodad", space(i), 11+i)))
	}
	// The clients' neighbor cache never expires, so only announcements lead them to a new owner.
	for _, family := range []string{"ipv4", "ipv6"} {
		for setting, value := range map[string]string{"base_reachable_time_ms": "3600000", "delay_first_probe_time": "3600"} {
			must(t, os.WriteFile("/proc/sys/net/"+family+"/neigh/br0/"+setting, []byte(value), 0))
		}
	}
	return n
}

func newSite(t testing.TB, n *network) *site {
	t.Helper()
	c := testcluster.Start(t, floatingNodes, testcluster.Adapters(t, "file", "http"), testcluster.Failover, testcluster.TLS, func(cfg *cluster.Config) {
		cfg.Addresses = n.addresses()
		cfg.Wrap = func(i int, command []string) []string {
			if i == floatingNodes-1 {
				command = append([]string{"setpriv", "--bounding-set=-net_admin"}, command...)
			}
			return n.wrap(i, command)
		}
	})
	s := &site{net: n, c: c, out: filepath.Join(c.Dir, "out")}
	must(t, os.Mkdir(s.out, 0o755))
	ctx, cancel := context.WithTimeout(t.Context(), floatingWithin)
	defer cancel()
	// The deployment is rejected as long as only the last node has registered.
	await.Success(t, floatingWithin, func() error { return s.c.Deploy(ctx, "floating.yaml", fmt.Sprintf(floatingDeployment, s.out)) })
	return s
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// settled waits until every node has a lease and the owner reports both addresses, and returns the owner.
func (s *site) settled(t testing.TB) (owner int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), floatingWithin)
	defer cancel()
	status, err := s.c.WaitStatus(ctx, "the addresses are up and there is a next owner", func(st *api.Status) bool {
		if !cluster.Running(host)(st) {
			return false
		}
		h := st.Hosts[0]
		return h.Standby != "" && len(h.Addresses) == 2 && h.Addresses[0].State == "up" && h.Addresses[1].State == "up" &&
			ready(0, "") && ready(1, "") && ready(2, "")
	})
	must(t, err)
	if cluster.Owner(status, host) == s.c.Nodes[0].Name {
		return 0
	}
	return 1
}

// ready reports whether node i answers 200 on /readyz with the given suffix.
func ready(i int, suffix string) bool {
	client := http.Client{Timeout: askWithin, Transport: &http.Transport{DisableKeepAlives: true}}
	reply, err := client.Get("http://" + address(i) + ":7948/readyz" + suffix) //nolint:noctx // the client has a timeout
	if err != nil {
		return false
	}
	defer reply.Body.Close()
	return reply.StatusCode == http.StatusOK
}

// post makes one attempt to send a message whose content is its key. It returns the response's body.
func post(ctx context.Context, to, key string, timeout time.Duration) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+net.JoinHostPort(to, "8080"), strings.NewReader(key))
	if err != nil {
		return "", err
	}
	request.Header.Set("Idempotency-Key", key)
	dialer := net.Dialer{Timeout: askWithin} // a new attempt is quicker than TCP's backoff
	client := http.Client{Timeout: timeout, Transport: &http.Transport{DisableKeepAlives: true, DialContext: dialer.DialContext}}
	reply, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	if reply.StatusCode != http.StatusAccepted {
		return "", fmt.Errorf("%s: %s", reply.Status, body)
	}
	return string(body), err
}

// partner sends numbered messages to one address, and repeats each until it is accepted.
type partner struct {
	to       string
	accepted atomic.Int64
}

func (p *partner) key(n int64) string { return fmt.Sprintf("%s-%d", p.to, n) }

func (p *partner) run(ctx context.Context) {
	for pause.For(ctx, 20*time.Millisecond) {
		if _, err := post(ctx, p.to, p.key(p.accepted.Load()), askWithin); err == nil {
			p.accepted.Add(1)
		}
	}
}

// served waits until each partner has sent a new message.
func served(t *testing.T, when string, partners []*partner) {
	t.Helper()
	for _, p := range partners {
		want := p.accepted.Load() + 2 // the next may have been answered already
		await.Success(t, floatingWithin, func() error {
			if p.accepted.Load() < want {
				return fmt.Errorf("%s: no message to %s is accepted", when, p.to)
			}
			return nil
		})
	}
}

// ownerFault makes the owner lose the host.
type ownerFault struct {
	name         string
	inject, heal func(i int) error
}

func (s *site) faults(t *testing.T) []ownerFault {
	nothing := func(int) error { return nil }
	return []ownerFault{
		{"move", func(i int) error { _, err := s.c.Move(t.Context(), host, s.c.Nodes[1-i].Name); return err }, nothing},
		{"unannounced move", func(i int) error { return s.moveUnannounced(t, i) }, nothing},
		{"kill", func(i int) error { _, err := s.c.Nodes[i].SignalParts(syscall.SIGKILL, cluster.Runtime); return err }, nothing},
		{"freeze", func(i int) error { return s.c.Nodes[i].Freeze() }, func(i int) error { return s.c.Nodes[i].Thaw() }},
		{"partition", s.net.partition, s.net.healPartition},
	}
}

func TestPartnersReachTheOwnerThroughFaults(t *testing.T) {
	t.Parallel()
	solo.Require(t) // the test in the namespaces cannot ask for itself
	if !inOwnNamespaces(t) {
		return
	}
	s := newSite(t, newFloatingNetwork(t))
	seen := startSampler(t)
	partners := []*partner{{to: floating4}, {to: floating6}}
	if startHAProxy(t) {
		partners = append(partners, &partner{to: hubAddress})
	}
	ctx, cancel := context.WithCancel(t.Context())
	var sending sync.WaitGroup
	stop := func() { cancel(); sending.Wait() }
	defer stop()
	for _, p := range partners {
		sending.Go(func() { p.run(ctx) })
	}
	s.checkPrivileges(t)
	for _, f := range s.faults(t) {
		var owner int
		var epoch uint64
		var began time.Time
		// On a busy machine the group can fail over at any time, which may make a move fail.
		await.Success(t, floatingWithin, func() (err error) {
			s.settled(t)
			served(t, "before the "+f.name, partners)
			if owner, epoch, err = s.latestOwner(ctx); err != nil {
				return err
			}
			began = time.Now()
			return f.inject(owner)
		})
		await.Success(t, floatingWithin, func() error {
			_, now, err := s.latestOwner(ctx)
			if err == nil && now <= epoch {
				return errors.New("no failover after the " + f.name)
			}
			return err
		})
		served(t, "during the "+f.name, partners)
		t.Logf("%s: all partners are served after %v", f.name, time.Since(began))
		must(t, f.heal(owner))
	}
	s.checkHealthPath(t)
	// A network manager may remove addresses that it does not know.
	_ = runAll(fmt.Sprintf("ip -n %s addr del %s/32 dev eth0", space(s.settled(t)), floating4)) // fails if it has just lapsed
	served(t, "after the address was deleted", partners)
	misdirectClients(t)
	served(t, "after the neighbor cache was misdirected", partners)
	stop()
	s.checkStoppedListener(t)
	s.checkAddressRemovalDrains(t)
	seen.check(t)
	s.checkDelivered(t, partners)
}

// latestOwner returns the group's latest owner and its epoch. Unlike the status, events do not wait for
// a frozen node.
func (s *site) latestOwner(ctx context.Context) (owner int, epoch uint64, err error) {
	client, err := s.c.Nodes[floatingNodes-1].Client()
	if err != nil {
		return 0, 0, err
	}
	defer client.Close()
	events, err := client.Events(ctx, 0)
	if err != nil {
		return 0, 0, err
	}
	for _, e := range slices.Backward(events) {
		for i, n := range s.c.Nodes {
			if e.Kind == "group-owned" && e.To == n.Name {
				return i, e.Epoch, nil
			}
		}
	}
	return 0, 0, errors.New("no event names an owner")
}

func (s *site) checkHealthPath(t *testing.T) {
	t.Helper()
	await.Success(t, floatingWithin, func() error {
		owner := s.settled(t)
		for i := range floatingNodes {
			if got := ready(i, "/hosts/"+host); got != (i == owner) || ready(i, "/hosts/unknown") {
				return fmt.Errorf("node %d: ready is %v, but the owner is node %d", i, got, owner)
			}
		}
		return nil
	})
}

// checkStoppedListener checks that the owner is not ready while its listener is stopped.
func (s *site) checkStoppedListener(t *testing.T) {
	t.Helper()
	client, err := s.c.Nodes[floatingNodes-1].Client()
	must(t, err)
	defer client.Close()
	for _, command := range []string{"stop", "start"} {
		await.Success(t, floatingWithin, func() error { _, err := client.SetLocation(t.Context(), "orders", command); return err })
		await.Until(t, "the health path follows the "+command, func() bool {
			return ready(s.settled(t), "/hosts/"+host) == (command == "start")
		})
	}
}

// checkPrivileges checks that the adapters cannot manage addresses, and that placement explains why the
// last node cannot.
func (s *site) checkPrivileges(t *testing.T) {
	t.Helper()
	// On a busy machine, adapters may be restarting, and the last node may have no lease.
	await.Success(t, floatingWithin, func() error {
		owner := s.c.Nodes[s.settled(t)]
		if err := checkAdapterCapabilities(owner); err != nil {
			return err
		}
		client, err := owner.Client()
		if err != nil {
			return err
		}
		defer client.Close()
		why, err := client.Explain(t.Context(), host)
		if err == nil && strings.Count(strings.Join(why, "\n"), "needs CAP_NET_ADMIN") != 1 {
			return fmt.Errorf("got %q, want one node without the capability", why)
		}
		return err
	})
}

func checkAdapterCapabilities(n *cluster.Node) error {
	pids, err := n.PIDs(cluster.Plugin)
	if len(pids) == 0 {
		return errors.Join(errors.New("no adapter is running"), err)
	}
	for _, pid := range pids {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		if err != nil {
			return err
		}
		const netAdminAndRaw = 1<<12 | 1<<13
		permitted := regexp.MustCompile(`CapPrm:\s*(\w+)`).FindSubmatch(status)[1]
		if bits, err := strconv.ParseUint(string(permitted), 16, 64); err != nil || bits&netAdminAndRaw != 0 {
			return fmt.Errorf("adapter process %d has the capabilities %s", pid, permitted)
		}
	}
	return nil
}

func (s *site) checkDelivered(t *testing.T, partners []*partner) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(s.out, "[0-9a-f]*"))
	must(t, err)
	copies := map[string]int{}
	for _, file := range files {
		content, err := os.ReadFile(file)
		must(t, err)
		copies[string(content)]++
	}
	for _, p := range partners {
		for n := range p.accepted.Load() {
			if got := copies[p.key(n)]; got != 1 {
				t.Errorf("message %s was delivered %d times", p.key(n), got)
			}
		}
		t.Logf("%d messages to %s", p.accepted.Load(), p.to)
	}
}

// startProgram runs a program in its own process group until the test ends.
func startProgram(t testing.TB, command ...string) *exec.Cmd {
	t.Helper()
	cmd := exec.Command(command[0], command[1:]...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	must(t, cmd.Start())
	t.Cleanup(func() { stopProgram(cmd) })
	return cmd
}

func stopProgram(cmd *exec.Cmd) {
	if cmd.ProcessState == nil {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
	}
}

// startHAProxy runs the recipe from the documentation. It returns false if HAProxy is not installed.
func startHAProxy(t *testing.T) bool {
	t.Helper()
	program := servers.Program("haproxy")
	if program == "" {
		t.Log("NOT TESTED: the HAProxy recipe; run integration/servers/install haproxy")
		return false
	}
	page, err := os.ReadFile(filepath.Join(testcluster.Root(t), "docs/how-to/reach-the-owner.md"))
	must(t, err)
	recipe := regexp.MustCompile("(?s)```haproxy\n(.*?)```").FindSubmatch(page)[1]
	file := filepath.Join(t.TempDir(), "haproxy.cfg")
	must(t, os.WriteFile(file, []byte(strings.ReplaceAll(string(recipe), "192.0.2.", "10.77.0.")), 0o600))
	must(t, run(program, "-c", "-f", file))
	startProgram(t, program, "-db", "-n", "100", "-f", file)
	return true
}
