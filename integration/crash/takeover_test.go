package crash

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/exchange"
)

// nodeSet is a cluster of nodes under test. When the owner of a host dies, another node takes over.
type nodeSet struct {
	t     testing.TB
	nodes []*victim
}

func newNodeSet(t testing.TB) *nodeSet {
	t.Helper()
	return &nodeSet{t: t, nodes: newVictims(t, 3, "pop3", "imap", "queue")}
}

// status queries the running nodes.
func (c *nodeSet) status() (*api.Status, error) {
	err := errors.New("no node runs")
	for _, v := range c.nodes {
		if v.dead() {
			continue
		}
		var s *api.Status
		if s, err = v.status(); err == nil && s.Cluster.Quorum {
			return s, nil
		}
	}
	return nil, errors.Join(err, errors.New("no node has a quorum"))
}

// owner waits until the host runs on a node other than not, and every live node is a voter.
func (c *nodeSet) owner(host string, not *victim) (owner *victim) {
	c.t.Helper()
	await.Success(c.t, answerWithin, func() error {
		s, err := c.status()
		if err != nil {
			return err
		}
		for _, n := range s.Nodes {
			if v := c.named(n.Name); !v.dead() && (n.State != "alive" || !n.Voter) {
				return fmt.Errorf("node %s is %s, voter: %v", n.Name, n.State, n.Voter)
			}
		}
		if not != nil && !cluster.OwnedBy(host, not.name)(s) || !cluster.Running(host)(s) {
			return fmt.Errorf("host %s is not running on another node: %+v", host, s.Hosts)
		}
		owner = c.named(cluster.Owner(s, host))
		return nil
	})
	return owner
}

func (c *nodeSet) named(name string) *victim {
	for _, v := range c.nodes {
		if v.name == name {
			return v
		}
	}
	c.t.Fatalf("no node %q", name)
	return nil
}

// deploy deploys through the first node that accepts the request.
func (c *nodeSet) deploy(source string) {
	c.t.Helper()
	await.Success(c.t, answerWithin, func() error {
		ctx, cancel := context.WithTimeout(c.t.Context(), answerWithin)
		defer cancel()
		if _, err := c.nodes[0].client.Deploy(ctx, api.DeployRequest{Name: "crash.yaml", Source: source}); err != nil {
			return fmt.Errorf("deploy: %w", err)
		}
		return nil
	})
}

// restart restarts a node and releases it from quarantine.
func (c *nodeSet) restart(v *victim) {
	c.t.Helper()
	v.start()
	await.Success(c.t, answerWithin, func() error {
		ctx, cancel := context.WithTimeout(c.t.Context(), answerWithin)
		defer cancel()
		if _, err := v.client.SetNode(ctx, v.name, api.NodeResume); err != nil {
			return errors.New("resume " + v.name + ": " + err.Error())
		}
		return nil
	})
}

// A crashPoint is where an owner is killed: at a server command or at a step of the exchange.
type crashPoint struct {
	name string
	// mailbox receives the mail.
	mailbox string
	command string
	// done makes the server execute the command even though its client is dead.
	done bool
	step exchange.Failpoint
}

// halt pauses a server at a command.
type halt struct {
	// reachedCh is closed when the command arrives. resume lets the server continue.
	reachedCh chan struct{}
	onCh      chan struct{}
	resume    func()
	done      bool

	mu   sync.Mutex
	left int // occurrences left before the pause
}

func newHalt(t testing.TB, times int, done bool) *halt {
	h := &halt{reachedCh: make(chan struct{}), onCh: make(chan struct{}), left: times, done: done}
	h.resume = sync.OnceFunc(func() { close(h.onCh) })
	t.Cleanup(h.resume)
	return h
}

// at reports whether the server should execute the command.
func (h *halt) at() bool {
	h.mu.Lock()
	h.left--
	now := h.left == 0
	h.mu.Unlock()
	if !now {
		return true
	}
	close(h.reachedCh)
	<-h.onCh
	return h.done
}

// A mailServer has mailboxes and can pause at a command.
type mailServer interface {
	deliver(t testing.TB, mailbox string, mail []byte)
	haltAt(command string, h *halt)
	// left describes the unsettled messages, or returns "" if there are none.
	left() string
}

// haltedCommand is the occurrence of a command at which the owner is killed. It falls in the
// middle of a batch.
const (
	haltedCommand = 2
	mailsAtOnce   = 3
)

// crashOwners kills the owner at each crash point, waits for a takeover, and checks that every
// message arrives once.
func crashOwners(t *testing.T, c *nodeSet, office mailServer, to *queue, moments []crashPoint) {
	t.Helper()
	var all []cluster.Item
	put := func(mailbox string) {
		for range mailsAtOnce {
			n := len(all)
			mail := fmt.Appendf(nil, "From: a@example.org\r\nSubject: %d\r\n\r\norder %d\r\n%s", n, n, strings.Repeat("item\r\n", 400*(n%3)))
			all = append(all, cluster.Item{Content: mail})
			office.deliver(t, mailbox, mail)
		}
	}
	arrived := func() {
		t.Helper()
		var v cluster.Verdict
		await.Success(t, settledWithin, func() error {
			if v = cluster.Judge(all, to.hashes(t)); v.Lost > 0 {
				return errors.New(v.String())
			}
			if left := office.left(); left != "" {
				return errors.New(left)
			}
			return nil
		})
		if !v.OK() {
			t.Fatalf("%v\n%s", v, strings.Join(v.Problems, "\n"))
		}
	}
	var owner *victim
	for _, m := range moments {
		owner = c.owner("mail", nil)
		if m.step != "" {
			owner.arm(m.step, haltedCommand, owner.pid())
			put(m.mailbox)
			owner.died(m.step, haltedCommand)
		} else {
			h := newHalt(t, haltedCommand, m.done)
			office.haltAt(m.command, h)
			put(m.mailbox)
			awaitClosed(t, h.reachedCh, m.name)
			owner.kill()
			h.resume()
		}
		next := c.owner("mail", owner)
		c.restart(owner)
		arrived()
		t.Logf("%s: %s took over from %s", m.name, next.name, owner.name)
	}
	owner = c.owner("mail", nil)
	put(moments[0].mailbox)
	await.Success(t, settledWithin, func() error { return owner.unfinished(false) })
	arrived() // also catches duplicates from earlier crashes
}

func awaitClosed(t testing.TB, ch <-chan struct{}, what string) {
	t.Helper()
	await.Success(t, answerWithin, func() error {
		select {
		case <-ch:
			return nil
		default:
			return errors.New("waiting for " + what)
		}
	})
}
