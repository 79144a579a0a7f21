package redeploy

import (
	"context"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// operator handles suspended messages. It checks the destinations, then resumes a message to
// those that lack it or discards it.
type operator struct {
	t   *testing.T
	c   *testcluster.Cluster
	w   *world
	rng *rand.Rand

	mu      sync.Mutex
	plan    plan              // currently deployed
	gaveUp  map[string][]bool // by item, the outlets that need not receive it
	reasons map[string]int    // number of suspensions, by reason
}

// The reasons for which a deployment can suspend a message.
var expected = map[string]*regexp.Regexp{
	"ports changed":        regexp.MustCompile(`^delivered to .* under an earlier deployment, but not to .* in the current one`),
	"new destination":      regexp.MustCompile(`^delivered to an earlier destination`),
	"settings changed":     regexp.MustCompile(`the location's settings of today leave it out`),
	"port is not deployed": regexp.MustCompile(`send port ".*" is no longer deployed`),
}

// inKey finds an item's name in its key.
var inKey = regexp.MustCompile(`(orders|bills|drop)-\d+\.(edi|xml)`)

// attend handles suspended messages until ctx is canceled.
func (o *operator) attend(ctx context.Context) {
	tick := time.NewTicker(250 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		list, err := o.messages(ctx, api.MessageSuspended)
		if err != nil {
			continue // no quorum, or its node was killed
		}
		if err := o.w.scan(); err != nil {
			o.t.Error(err)
		}
		for i := range list {
			o.decide(ctx, &list[i])
		}
	}
}

// client returns a client for a running node.
func (o *operator) client() (*api.Client, error) {
	for _, n := range o.c.Nodes {
		if n.PID() != 0 {
			return n.Client()
		}
	}
	return nil, fmt.Errorf("no node runs")
}

func (o *operator) messages(ctx context.Context, state string) ([]api.Message, error) {
	client, err := o.client()
	if err != nil {
		return nil, err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	list, err := client.Messages(ctx, api.MessageFilter{State: state, Limit: api.MaxMessages})
	if err != nil {
		return nil, err
	}
	return list.Messages, nil
}

func (o *operator) decide(ctx context.Context, m *api.Message) {
	if strings.Contains(m.Where, "no deployed location reads") && o.rng.IntN(50) != 0 {
		return // until its source is deployed again
	}
	if expected["settings changed"].MatchString(m.Reason) && o.rng.IntN(10) != 0 {
		return // until the operator expects them to accept it
	}
	item := inKey.FindString(m.Key)
	o.mu.Lock()
	p := o.plan
	o.mu.Unlock()
	o.count(o.reason(m))
	client, err := o.client()
	if err != nil {
		return
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()

	to, discard := o.choose(&p, m, item)
	if discard {
		// Record this first: a discarded item may be removed before the reply arrives.
		o.giveUp(item, -1)
		_, err = client.DiscardMessages(ctx, api.MessageCommand{IDs: []string{m.ID}})
	} else {
		if to != "" {
			o.giveUp(item, p.port(to))
		}
		_, err = client.ResumeMessages(ctx, api.MessageCommand{IDs: []string{m.ID}, Port: to})
	}
	if err != nil {
		o.count("command rejected or unanswered") // retried later
	}
}

// choose decides whether to discard a message and, if not, which port to resume it to. An empty
// port means all pending ports.
func (o *operator) choose(p *plan, m *api.Message, item string) (to string, discard bool) {
	clear := true // every pending port exists and lacks the item
	for _, name := range m.Pending {
		outlet := p.port(name)
		clear = clear && outlet >= 0 && !o.w.has(outlet, item)
	}
	if o.rng.IntN(10) == 0 {
		return "", true
	}
	if clear {
		return "", false
	}
	for outlet, name := range p.Ports {
		if !o.w.has(outlet, item) {
			return name, false
		}
	}
	return "", true
}

// giveUp records that an item is required only at the outlet but, or nowhere if but is -1.
func (o *operator) giveUp(item string, but int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.gaveUp[item] == nil {
		o.gaveUp[item] = make([]bool, outlets)
	}
	for outlet := range outlets {
		if outlet != but {
			o.gaveUp[item][outlet] = true
		}
	}
}

func (o *operator) count(reason string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.reasons[reason]++
}

// reason classifies why a message is suspended. A reason unrelated to a deployment fails the test.
func (o *operator) reason(m *api.Message) string {
	for name, r := range expected {
		if r.MatchString(m.Reason) {
			return name
		}
	}
	if strings.Contains(m.Where, "no deployed location reads") {
		return "former source"
	}
	o.t.Errorf("message of %s, item %s, was suspended for a reason unrelated to a deployment: %s", m.Location, m.Key, m.Reason)
	return m.Reason
}

// undecided returns the messages that are neither delivered nor discarded.
func (o *operator) undecided(ctx context.Context) (open []string, err error) {
	list, err := o.messages(ctx, "")
	for _, m := range list {
		open = append(open, fmt.Sprintf("%s of %s: %s, %s", m.Key, m.Location, m.State, m.Reason))
	}
	slices.Sort(open)
	return open, err
}
