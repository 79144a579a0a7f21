package demo

import (
	"context"
	"fmt"
	"math"
	"os"
	"time"

	"github.com/fairlead-io/fairlead/demo/cluster"
)

const (
	// Limits of the traffic after the demo: files per second, the size of a file, and the items
	// that may wait at a source, for example while an operator has stopped a location.
	lingerRate, lingerSize, lingerBacklog = 5, 64 << 10, 200
	lingerLogBytes                        = 16 << 20
	// lingerWave is the time from one peak of the rate to the next.
	lingerWave = 10 * time.Minute
)

// linger generates traffic until ctx is canceled.
func (s *stage) linger(ctx context.Context) error {
	if err := s.out.discard(ctx); err != nil {
		return err
	}
	node := s.cluster.Nodes[0]
	s.say("\nThe cluster keeps running, with traffic, until you press Ctrl-C.\n  Console: %s\n  Status:  %s status --address unix:%s\n",
		node.Console(), s.o.Binary, node.Socket())
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for round, start := uint64(1), time.Now(); ; round++ {
		// A varying rate gives the console's charts a shape.
		wave := 0.6 + 0.4*math.Cos(2*math.Pi*time.Since(start).Seconds()/lingerWave.Seconds())
		if err := s.addRound(round, int(math.Ceil(wave*float64(min(s.o.Rate, lingerRate))))); err != nil {
			return fmt.Errorf("generate traffic: %w", err)
		}
		s.trimLogs()
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// trimLogs empties the nodes' logs when they get large. The nodes open them for appending.
func (s *stage) trimLogs() {
	for _, n := range s.cluster.Nodes {
		if info, err := os.Stat(n.LogFile()); err == nil && info.Size() > lingerLogBytes {
			_ = os.Truncate(n.LogFile(), 0) // retried in the next round
		}
	}
}

// addRound adds files and one email, unless their source is full.
func (s *stage) addRound(round uint64, files int) error {
	if s.pop.Count() < lingerBacklog {
		s.pop.Deliver(cluster.Mails(seed+round, 1)[0].Content)
	}
	waiting, err := os.ReadDir(s.outbox())
	if err != nil || len(waiting) >= lingerBacklog {
		return err
	}
	for i, f := range cluster.Files(seed+round, files+1, min(s.o.Size, lingerSize))[1:] { // the first is always empty
		f.Name = fmt.Sprintf("order-%d-%d.edi", round, i+1)
		if err := s.addFile(f); err != nil {
			return err
		}
	}
	return nil
}
