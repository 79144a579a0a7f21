package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/internal/erasure"
	"github.com/fairlead-io/fairlead/runtime/internal/replicas"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// openHistory opens this node's message history and its replicas of other nodes' histories.
func (n *Node) openHistory(budget *datadir.Budget) (err error) {
	dir, retention := n.cfg.File.Node.DataDir, n.settings.Current().History
	cfg := tracking.Config{Dir: filepath.Join(dir, "history"), MaxBytes: retention.MaxBytes, MaxAge: historyAge(retention, nil), Disk: budget, Log: n.log}
	cfg.ContentMaxAge = time.Duration(retention.ContentMaxAge)
	erased, err := erasure.Open(filepath.Join(cfg.Dir, "erased"), n.log)
	if err != nil {
		return fmt.Errorf("open the message history: %w", err)
	}
	cfg.Erased = erased.Messages
	n.backend.erasures = n.newErasures(erased)
	if n.history, err = tracking.Open(cfg); err != nil {
		return fmt.Errorf("open the message history: %w", err)
	}
	n.onStop(n.history.Close)
	cfg.Dir = filepath.Join(dir, "history-replicas")
	n.replicas = replicas.Open(cfg)
	n.onStop(n.replicas.Close)
	return nil
}

// replicateHistory fetches the steps and the erasures of other nodes.
func (n *Node) replicateHistory(ctx context.Context) {
	var erasing sync.WaitGroup
	defer erasing.Wait()
	erasing.Go(func() { n.backend.erasures.Run(ctx) })
	n.replicas.Run(ctx, replicas.Cluster{Node: n.name, Members: n.membership.Members, Dial: n.connTo})
}

// historyAge returns history.max_age, or the default with which the cluster was created. A node that
// does not know its cluster yet assumes the longer default, so that it deletes nothing early.
func historyAge(h config.HistorySection, s *pb.State) time.Duration {
	days := s.GetHistoryDays()
	if s.GetClusterId() == "" {
		days = ledger.HistoryDays
	}
	return cmp.Or(time.Duration(h.MaxAge), time.Duration(days)*24*time.Hour, tracking.DefaultMaxAge)
}

func (n *Node) maxAge(h config.HistorySection) time.Duration {
	return historyAge(h, n.historyDefault())
}

// historyDefault returns the cluster's ID and history_days. A snapshot by release 0.6.0 can drop the
// days from the ledger, so the node keeps a copy.
func (n *Node) historyDefault() *pb.State {
	known := &pb.State{}
	n.ledger.View(func(s *pb.State) { known.ClusterId, known.HistoryDays = s.GetClusterId(), s.GetHistoryDays() })
	if known.GetHistoryDays() == 0 {
		known.HistoryDays = savedHistoryDays(n.historyDaysFile(), known.GetClusterId())
	}
	return known
}

func (n *Node) historyDaysFile() string {
	return filepath.Join(n.cfg.File.Node.DataDir, "history", "default-days")
}

// savedHistoryDays returns 0 unless the file was written for this cluster.
func savedHistoryDays(path, cluster string) (days uint32) {
	data, _ := os.ReadFile(path) // a missing file fails to parse
	var id string
	if _, err := fmt.Sscan(string(data), &id, &days); err != nil || id != cluster {
		return 0
	}
	return days
}

// saveHistoryDays writes that copy once the cluster exists.
func (n *Node) saveHistoryDays(ctx context.Context) {
	if _, err := n.ledger.Founded(ctx); err != nil {
		return
	}
	known, path := n.historyDefault(), n.historyDaysFile()
	if known.GetHistoryDays() == savedHistoryDays(path, known.GetClusterId()) {
		return
	}
	if err := durable.Replace(path, fmt.Appendln(nil, known.GetClusterId(), known.GetHistoryDays())); err != nil {
		n.log.Warn("cannot save the default of history.max_age", "error", err)
	}
}

// shortHistory describes a period that the size limit has cut short at since. It returns nil for the zero time.
func (n *Node) shortHistory(since time.Time) *alerts.ShortHistory {
	if since.IsZero() {
		return nil
	}
	h := n.settings.Current().History
	limit := cmp.Or(h.MaxBytes, tracking.DefaultMaxBytes)
	return &alerts.ShortHistory{Node: n.name, Since: since, Reach: time.Since(since), MaxAge: n.maxAge(h), MaxBytes: limit}
}

func (n *Node) storedCopies(r tracking.ContentReach) alerts.StoredCopies {
	short := n.shortHistory(r.CutShort)
	if short != nil {
		short.MaxAge = r.MaxAge
	}
	return alerts.StoredCopies{Oldest: r.Oldest, MaxAge: r.MaxAge, Short: short}
}

func (n *Node) setRetention(h config.HistorySection) {
	n.history.SetContentMaxAge(time.Duration(h.ContentMaxAge))
	age := n.maxAge(h)
	if err := errors.Join(n.history.SetRetention(h.MaxBytes, age), n.replicas.SetRetention(h.MaxBytes, age)); err != nil {
		n.log.Error("cannot apply the history settings", "error", err)
	}
}

// historyServer handles other nodes' requests about the message history.
type historyServer struct {
	peerpb.UnimplementedMessageHistoryServer
	peerpb.UnimplementedCorrectionsServer
	n *Node
}

// ReadSteps implements peerpb.MessageHistoryServer.
func (s *historyServer) ReadSteps(_ context.Context, r *peerpb.ReadStepsRequest) (*peerpb.ReadStepsReply, error) {
	return replicas.Serve(s.n.history, r)
}

// Resend implements peerpb.MessageHistoryServer.
func (s *historyServer) Resend(ctx context.Context, r *peerpb.ResendRequest) (*peerpb.ResendReply, error) {
	return s.n.backend.ResendHere(ctx, r), nil
}

// Replace implements peerpb.CorrectionsServer.
func (s *historyServer) Replace(stream peerpb.Corrections_ReplaceServer) error {
	return s.n.backend.ServeReplace(stream)
}
