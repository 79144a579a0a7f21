package ledger

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// Each group has one busy JetStream location with default settings. The other values follow the
// exchange.
const (
	benchGroups    = 4
	benchProposers = 2       // concurrent proposals of a group
	benchBatch     = 192     // messages that commit together: half of max_in_flight
	benchForgets   = 512     // the maximum number of changes in an entry
	benchSettled   = 100_000 // settled fates that a location retains
)

// BenchmarkFates measures how many exactly-once messages the ledger can record, with nothing else
// running. The voters use real disks and connections. "apply" only decodes and applies the same
// entries on one replica. That work is serial, so it limits a cluster of any size.
func BenchmarkFates(b *testing.B) {
	b.Run("one-voter", func(b *testing.B) { benchCommits(b, "a") })
	b.Run("three-voters", func(b *testing.B) { benchCommits(b, "a", "b", "c") })
	b.Run("apply", benchApply)
}

func benchCommits(b *testing.B, voters ...string) {
	cluster := bootstrapped(b, voters...)
	leader := cluster.leader()
	commit := func(c *pb.Command) {
		if _, err := leader.Apply(b.Context(), c); err != nil {
			b.Error(err)
		}
	}
	load := newFateLoad(b, commit)
	load.measure(b, func() time.Duration {
		start := time.Now()
		var proposers sync.WaitGroup
		for _, p := range load.proposers {
			proposers.Go(func() {
				for i := 0; i < load.batches && !b.Failed(); i++ {
					p.deliverBatch(commit)
				}
			})
		}
		proposers.Wait()
		return time.Since(start)
	})
	cluster.wantSame()
}

func benchApply(b *testing.B) {
	replica := newFSM(nil)
	var index uint64
	var applying time.Duration
	apply := func(c *pb.Command) {
		data, err := Encode(c)
		if err != nil {
			b.Fatal(err)
		}
		index++
		start := time.Now()
		if rejection := replica.Apply(&raft.Log{Index: index, Type: raft.LogCommand, Data: data}); rejection != nil {
			b.Fatal(rejection)
		}
		applying += time.Since(start)
	}
	load := newFateLoad(b, apply)
	load.measure(b, func() time.Duration {
		applying = 0
		for range load.batches {
			for _, p := range load.proposers {
				p.deliverBatch(apply)
			}
		}
		return applying
	})
}

// fateLoad is the work of all groups. A round delivers as many messages as the ledger retains.
type fateLoad struct {
	proposers []*fateProposer
	batches   int // per proposer and round
}

// newFateLoad deploys the groups at the current ledger version, and gives them an owner.
func newFateLoad(b *testing.B, commit func(*pb.Command)) fateLoad {
	scale, err := strconv.ParseFloat(cmp.Or(os.Getenv("FAIRLEAD_BENCH_SCALE"), "1"), 64)
	if err != nil {
		b.Fatalf("FAIRLEAD_BENCH_SCALE: %v", err)
	}
	load := fateLoad{batches: max(1, int(scale*benchSettled/benchProposers/benchBatch))}
	d := &pb.Deploy{Version: 1, Locations: map[string]string{}, Sources: map[string]*pb.Source{}}
	for g := range benchGroups {
		name := fmt.Sprintf("orders-%d", g)
		d.Groups = append(d.Groups, name)
		d.Locations[name] = name
		d.Sources[name] = &pb.Source{Identity: name}
		for range benchProposers {
			p := &fateProposer{id: len(load.proposers), group: name, retains: load.batches * benchBatch}
			load.proposers = append(load.proposers, p)
		}
	}
	owner := register("a", "a1")
	owner.GetRegister().Session.Machine = MachineVersion
	commit(upgrade(MachineVersion))
	commit(&pb.Command{Kind: &pb.Command_Deploy{Deploy: d}})
	commit(owner)
	for _, group := range d.Groups {
		commit(assign(place(group, "a", "a1"), 0))
	}
	return load
}

func (l fateLoad) measure(b *testing.B, round func() time.Duration) {
	round() // fills the ledger, which from then on forgets a message for each new one
	var took time.Duration
	for b.Loop() {
		took += round()
	}
	messages := float64(b.N * len(l.proposers) * l.batches * benchBatch)
	b.ReportMetric(messages/took.Seconds(), "msgs/s")
	b.ReportMetric(float64(took.Microseconds())/messages, "µs/msg")
	b.ReportMetric(0, "ns/op")
}

// fateProposer commits the four changes of each message: Intend, Delivered, Settled and Forget.
type fateProposer struct {
	id      int
	group   string // also the name of its location
	retains int

	sequence int
	keys     []string         // not yet forgotten, oldest first
	settled  []*pb.FateChange // no delivery waits for these, so they join the next entry
}

func (p *fateProposer) deliverBatch(commit func(*pb.Command)) {
	const port = "warehouse"
	seeds := &pb.DeliverySeeds{}
	seeds.Set(port, "")
	storedAt := time.Now().UnixNano()
	var intents, deliveries, settled []*pb.FateChange
	for range benchBatch {
		p.sequence++
		key := fmt.Sprintf("ORDERS%d:%d:%d", p.id, p.sequence, storedAt)
		intent := intended(key, fmt.Sprintf("0198f2c4-7e1a-7000-8%03d-%012d", p.id, p.sequence), port)
		intent.GetIntend().Seeds = seeds
		intents = append(intents, intent)
		deliveries = append(deliveries, deliveredTo(key, port))
		settled = append(settled, settledAt(key))
		p.keys = append(p.keys, key)
	}
	commit(p.command(slices.Concat(intents, p.settled)))
	commit(p.command(deliveries))
	p.settled = settled

	if len(p.keys) >= p.retains+benchForgets {
		var forgets []*pb.FateChange
		for _, key := range p.keys[:benchForgets] {
			forgets = append(forgets, forgotten(key))
		}
		commit(p.command(forgets))
		p.keys = p.keys[benchForgets:]
	}
}

func (p *fateProposer) command(changes []*pb.FateChange) *pb.Command {
	for _, c := range changes {
		c.Location = p.group
	}
	return fates(p.group, "a1", 1, MergeChanges(changes)...)
}
