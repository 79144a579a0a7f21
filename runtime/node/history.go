package node

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/internal/replicas"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// openHistory opens this node's message history and its replicas of other nodes' histories.
func (n *Node) openHistory(budget *datadir.Budget) (err error) {
	dir, retention := n.cfg.File.Node.DataDir, n.settings.Current().History
	cfg := tracking.Config{Dir: filepath.Join(dir, "history"), MaxBytes: retention.MaxBytes, MaxAge: time.Duration(retention.MaxAge), Disk: budget, Log: n.log}
	if n.history, err = tracking.Open(cfg); err != nil {
		return fmt.Errorf("open the message history: %w", err)
	}
	n.onStop(n.history.Close)
	cfg.Dir = filepath.Join(dir, "history-replicas")
	n.replicas = replicas.Open(cfg)
	n.onStop(n.replicas.Close)
	return nil
}

func (n *Node) replicateHistory(ctx context.Context) {
	n.replicas.Run(ctx, replicas.Cluster{Node: n.name, Members: n.membership.Members, Dial: n.connTo})
}

func (n *Node) setRetention(h config.HistorySection) {
	age := time.Duration(h.MaxAge)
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
