package simulation

import (
	"fmt"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/internal/testkit/testsize"
)

// adaptBound is how soon the cluster must have adapted to a slow disk.
const adaptBound = 40 * time.Second

// slowCluster is a cluster whose only group is running.
type slowCluster struct {
	*world
	heartbeat time.Duration
}

// eachProfile plays a scenario with the product's timing profiles.
func eachProfile(t *testing.T, nodes, voters int, play func(slowCluster)) {
	for _, name := range testsize.Pick(t, []string{"wan"}, []string{"fast", "lan", "wan"}) {
		t.Run(name, func(t *testing.T) {
			race.Synctest(t, func(t *testing.T) {
				w := newWorld(plan{seed: 1, nodes: nodes, voters: voters, groups: []string{"edi"}, idle: true, profileName: name, keepsVoters: true})
				defer w.finish(t)
				w.boot()
				if w.until(adaptBound, "the group at work", func() bool { return w.allRunning(0) }) {
					time.Sleep(10 * time.Second) // until all nodes have joined
					play(slowCluster{w, w.profile().Raft.Heartbeat})
				}
			})
		})
	}
}

func (c slowCluster) setWriteTime(d time.Duration, nodes ...*node) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range nodes {
		n.writeTime = d
		c.noteLocked("disk of %s takes %v", n.name, d)
	}
}

func (c slowCluster) epochs() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.check.terms["edi"])
}

// keepsLeader checks that a process leads without interruption for d.
func (c slowCluster) keepsLeader(p *process, d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(c.heartbeat / 10) {
		if p == nil || !p.ledger.Leading() {
			c.fail("the leadership has moved")
			return
		}
	}
}

// reportsSlow checks that exactly the given nodes report a slow disk.
func (c slowCluster) reportsSlow(nodes ...*node) {
	want := map[*node]bool{}
	for _, n := range nodes {
		want[n] = true
	}
	for _, p := range c.running() {
		if took := p.ledger.SlowDisk(); (took > 0) != want[p.n] {
			c.fail("%s reports slow writes of %v", p.name, took)
		}
	}
}

func TestLeaderWithSlowDiskHandsOver(t *testing.T) {
	for _, size := range []struct{ nodes, voters int }{{2, 1}, {3, 3}, {5, 5}} {
		t.Run(fmt.Sprint(size.nodes, " nodes"), func(t *testing.T) {
			eachProfile(t, size.nodes, size.voters, func(c slowCluster) {
				slow := c.leader()
				c.setWriteTime(c.heartbeat*4/3, slow.n)
				time.Sleep(adaptBound)
				if c.leader() == slow {
					c.fail("the node with the slow disk still leads")
				}
				epochs := c.epochs()
				c.keepsLeader(c.leader(), time.Minute)
				if c.epochs() != epochs || !c.allRunning(0) {
					c.fail("the group has lost its lease under the new leader")
				}
				c.reportsSlow(slow.n)
				for _, n := range c.nodes { // a witness must not pass the leadership back
					if p := c.leader(); p != nil && p.ledger.Lags(n.name) != (n == slow.n) {
						c.fail("the leader misjudges whether %s lags", n.name)
					}
				}
				c.setWriteTime(0, slow.n)
				time.Sleep(adaptBound)
				c.reportsSlow()
			})
		})
	}
}

func TestSlowLeaderStaysUnlessTheOthersAreAFastMajority(t *testing.T) {
	for _, slow := range []struct{ nodes, of int }{{1, 1}, {2, 3}, {3, 3}} {
		t.Run(fmt.Sprint(slow.nodes, " of ", slow.of), func(t *testing.T) {
			eachProfile(t, slow.of, slow.of, func(c slowCluster) {
				leader := c.leader()
				var nodes []*node
				for i := range slow.nodes {
					nodes = append(nodes, c.nodes[(leader.n.id+i)%slow.of])
				}
				c.setWriteTime(c.heartbeat*9/10, nodes...)
				c.keepsLeader(leader, time.Minute)
				c.reportsSlow(nodes...)
				c.setWriteTime(0, nodes...)
				c.until(adaptBound, "the group at work", func() bool { return c.allRunning(0) })
			})
		})
	}
}

// No election could finish, so the leader must neither ask for one nor exit.
func TestLeaderStaysIfAllDisksAreFarTooSlow(t *testing.T) {
	for _, heartbeats := range []float64{1.4, 2.5} {
		t.Run(fmt.Sprint(heartbeats, " heartbeats"), func(t *testing.T) {
			eachProfile(t, 3, 3, func(c slowCluster) {
				c.setWriteTime(time.Duration(heartbeats*float64(c.heartbeat)), c.nodes...)
				c.keepsLeader(c.leader(), time.Minute)
				c.reportsSlow(c.nodes...)
				c.setWriteTime(0, c.nodes...)
				c.until(adaptBound, "the group at work", func() bool { return c.allRunning(0) })
			})
		})
	}
}

func TestLeadershipDoesNotCircleAmongDisksNearTheLimit(t *testing.T) {
	eachProfile(t, 3, 3, func(c slowCluster) {
		c.setWriteTime(c.heartbeat*3/4, c.nodes...)
		c.keepsLeader(c.leader(), time.Minute)
	})
}

func TestBriefSlownessIsTolerated(t *testing.T) {
	eachProfile(t, 3, 3, func(c slowCluster) {
		leader := c.leader()
		c.setWriteTime(2*c.heartbeat, leader.n) // as while a large snapshot is flushed
		c.keepsLeader(leader, 5*time.Second)
		c.setWriteTime(0, leader.n)
		c.keepsLeader(leader, 5*time.Second)
		c.reportsSlow()
	})
}

func TestLeasesSurviveADiskJustWithinTheLimit(t *testing.T) {
	eachProfile(t, 3, 3, func(c slowCluster) {
		leader := c.leader()
		epochs := c.epochs()
		c.setWriteTime(c.heartbeat*2/3, leader.n)
		c.keepsLeader(leader, time.Minute)
		c.reportsSlow()
		if c.epochs() != epochs {
			c.fail("the group has lost its lease")
		}
	})
}
