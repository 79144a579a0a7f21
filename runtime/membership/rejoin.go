package membership

import (
	"context"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"time"
)

const (
	// rejoinEvery is the average interval between attempts to contact missing nodes. memberlist
	// does not reconnect after a long partition (memberlist#222).
	rejoinEvery = 3 * time.Second
	// resolveTimeout is the timeout for resolving one host name.
	resolveTimeout = 2 * time.Second
	// forceJoinPeriod is how long after startup a node keeps contacting its seeds even if they
	// are already members. Seeds silently ignore a node with a new address until they have
	// declared its previous incarnation dead.
	forceJoinPeriod = 30 * time.Second
	// maxConcurrentJoins limits concurrent join attempts. An attempt that gets no response takes
	// several seconds.
	maxConcurrentJoins = 8
)

// SetDiscovered sets the gossip addresses to contact in addition to those in Config.Join.
func (m *Membership) SetDiscovered(addresses []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.discovered = slices.Clone(addresses)
}

// Contact exchanges member lists once with the node at a gossip address.
func (m *Membership) Contact(address string) error {
	_, err := m.join([]string{address})
	return err
}

func (m *Membership) seeds() []string {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Concat(m.cfg.Join, m.discovered)
}

// rejoin periodically contacts the seeds and lost members.
func (m *Membership) rejoin() {
	began, found, logged := time.Now(), false, ""
	for {
		m.table.forget()
		// A node that has returned by answering gossip may still know no other node.
		_, _ = m.join(m.table.takeReturned()) // if this fails, memberlist's periodic exchange follows
		if absent := m.joinTargets(time.Since(began) < forceJoinPeriod); len(absent) > 0 {
			n, err := m.join(absent)
			switch {
			case m.ctx.Err() != nil:
			case n > 0 && !found:
				found = true
				m.log.Info("found other nodes", "contacted", n)
			case n == 0 && err != nil:
				if tried := strings.Join(absent, " "); tried != logged {
					logged = tried
					m.log.Info("no response from other nodes; they may be down, unreachable, or using a different cluster.name or gossip_key", "tried", absent, "error", err)
				}
			}
		}
		wait := rejoinEvery/2 + rand.N(rejoinEvery) //nolint:gosec // jitter needs no secure randomness
		if m.list.NumMembers() == 1 {
			wait /= 6 // alone: retry soon
		}
		timer := time.NewTimer(wait)
		select {
		case <-m.ctx.Done():
			timer.Stop()
			return
		case <-timer.C:
		}
	}
}

// join contacts the addresses. It returns the number of nodes that answered, and one of the
// errors.
func (m *Membership) join(addresses []string) (n int, err error) {
	slots := make(chan struct{}, maxConcurrentJoins)
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, address := range addresses {
		select {
		case slots <- struct{}{}:
		case <-m.ctx.Done():
		}
		if m.ctx.Err() != nil {
			break
		}
		wg.Go(func() {
			defer func() { <-slots }()
			joined, failed := m.list.Join([]string{address})
			mu.Lock()
			defer mu.Unlock()
			n += joined
			if failed != nil {
				err = failed
			}
		})
	}
	wg.Wait()
	return n, err
}

// joinTargets returns the addresses of the seeds and lost members that are not alive. If force
// is true, it also includes live seeds.
func (m *Membership) joinTargets(force bool) []string {
	self := m.Address()
	living := map[string]bool{self: true}
	var lost, left []string
	for _, member := range m.table.all() {
		switch member.State {
		case Alive:
			living[member.Address] = true
		case Dead:
			lost = append(lost, member.Address)
		case Left:
			left = append(left, member.Address)
		}
	}
	// A node that has left returns through its seeds, unless they are down too.
	if len(lost)+len(left) > 1 {
		lost = append(lost, left...)
	}
	var addresses []string
	for _, seed := range m.seeds() {
		found := m.resolve(seed)
		if slices.Contains(found, self) {
			continue
		}
		if force || !slices.ContainsFunc(found, func(a string) bool { return living[a] }) {
			addresses = append(addresses, found...)
		}
	}
	for _, address := range lost {
		if !living[address] {
			addresses = append(addresses, address)
		}
	}
	slices.Sort(addresses)
	return slices.Compact(addresses)
}

// resolve returns a seed's addresses; a host name may have several, or none if it cannot be
// resolved now.
func (m *Membership) resolve(seed string) []string {
	host, port, err := net.SplitHostPort(seed)
	if err != nil {
		return nil
	}
	if ip := net.ParseIP(host); ip != nil {
		return []string{net.JoinHostPort(ip.String(), port)}
	}
	ctx, cancel := context.WithTimeout(m.ctx, resolveTimeout)
	defer cancel()
	ips, err := net.DefaultResolver.LookupHost(ctx, host)
	if err != nil && m.ctx.Err() == nil {
		if _, due := m.table.repeats.Allow("resolve "+host, repeatEvery, time.Now()); due {
			m.log.Warn("cannot resolve a host name in cluster.join", "host", host, "error", err)
		}
	}
	var addresses []string
	for _, ip := range ips {
		addresses = append(addresses, net.JoinHostPort(ip, port))
	}
	return addresses
}
