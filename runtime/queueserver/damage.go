package queueserver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
	"github.com/fairlead-io/fairlead/runtime/datadir"
)

const (
	// acceptFile is created by an operator, to start a server on what is left of a damaged store.
	acceptFile = "accept-damage"
	// damagedDir has the last store that was replaced. salvagedDir has the originals of salvaged files.
	damagedDir  = "damaged"
	salvagedDir = "damaged-files"
	// maxSalvaged is the size above which salvagedDir is emptied before its next use.
	maxSalvaged = 256 << 20
	// lockWait limits the wait for the server of a node that was killed.
	lockWait = 20 * time.Second
)

// checkStore returns nil when a server may use the store. If it is damaged and other servers have
// copies, checkStore waits for the node to call Replace, or for an operator to accept the loss.
func (s *Server) checkStore(ctx context.Context) error {
	storage := Storage(s.cfg.Dir)
	if !storage.WasUsed() {
		return nil
	}
	locking, cancel := context.WithTimeout(ctx, lockWait)
	defer cancel()
	lock, err := datadir.Open(locking, s.cfg.Dir, datadir.Private())
	if err != nil {
		return err
	}
	defer lock.Close()
	if s.Status().State != "failed" { // a failure stays visible while the server keeps restarting
		s.set(Status{State: "starting", Reason: "is verifying its files"})
	}
	damage, err := storage.store().Check(ctx)
	if err != nil {
		return fmt.Errorf("verify the queues: %w", err)
	}
	if len(damage) > 0 {
		s.cfg.Log.Error("queue storage is damaged", "directory", storage.store().Root(), "damage", damage)
		for s.hasOtherCopies() && !storage.isDamageAccepted() {
			s.set(Status{State: "failed", Reason: storage.describe(damage), Report: Report{Damage: damage}})
			if !pause.For(ctx, refreshInterval) {
				return ctx.Err()
			}
		}
		if err := s.salvage(ctx, damage); err != nil {
			return fmt.Errorf("%s; salvage the rest: %w", storage.describe(damage), err)
		}
	}
	if err := storage.store().RestoreTombstones(ctx, ServerName(s.cfg.Node, s.cfg.Disk)); err != nil {
		return fmt.Errorf("recover the queues: %w", err)
	}
	return os.RemoveAll(storage.path(acceptFile))
}

// hasOtherCopies is true while the number of servers is unknown.
func (s *Server) hasOtherCopies() bool {
	members := len(s.cfg.Members())
	return s.cfg.Servers != 1 && (members == 0 || members >= FullReplicas)
}

func (s Storage) isDamageAccepted() bool {
	_, err := os.Stat(s.path(acceptFile))
	return err == nil
}

func (s Storage) describe(damage []natsstore.Damage) string {
	return filepath.Join(s.store().Root(), damage[0].File) + " " + damage[0].Problem
}

// salvage records the losses first, so that a crash cannot hide them.
func (s *Server) salvage(ctx context.Context, damage []natsstore.Damage) error {
	var losses []Loss
	for _, d := range damage {
		// A damaged stream may be listed again for its changed size.
		isRepeat := d.First == 0 && d.Last == 0 && slices.ContainsFunc(losses, func(l Loss) bool { return l.Queue == d.Stream() })
		if d.Stream() != "" && !isRepeat {
			losses = append(losses, Loss{Queue: d.Stream(), First: d.First, Last: d.Last, Detected: time.Now()})
		}
	}
	if err := s.resets.record(losses); err != nil {
		return err
	}
	storage := Storage(s.cfg.Dir)
	aside := storage.path(salvagedDir)
	if datadir.Usage(aside) > maxSalvaged {
		if err := os.RemoveAll(aside); err != nil {
			return err
		}
	}
	return storage.store().Salvage(ctx, damage, aside)
}

// markDamaged makes the next checkStore fail, and returns the reason to stop the server.
func (s Storage) markDamaged(damage []natsstore.Damage) error {
	return errors.Join(errors.New(s.describe(damage)), s.store().MarkDamaged(damage))
}

// Replaced returns the directory of a damaged store that was replaced in the last ResetReportedFor, or "".
func (s Storage) Replaced() string {
	info, err := os.Stat(s.path(damagedDir))
	if err != nil || time.Since(info.ModTime()) >= ResetReportedFor {
		return ""
	}
	return s.path(damagedDir)
}

// CheckReplace returns the local reason not to call Replace, if any.
func (s Storage) CheckReplace() error {
	if dir := s.Replaced(); dir != "" {
		return fmt.Errorf("this is the second damage in 24 hours; replace the disk, or delete %s to try again", dir)
	}
	// A server without space to spare after the copy would stop the writers on all nodes.
	needed := 2 * datadir.Usage(s.store().Root())
	freed := datadir.Usage(s.path(damagedDir))
	if datadir.NewBudget(string(s), datadir.Space).Limit(datadir.Backlog, freed, needed) < needed {
		return datadir.NoSpace(needed, string(s))
	}
	return nil
}

// Replace moves a damaged store aside, in place of an earlier one. No server may be running. The next
// server has a new disk ID, so the others know that it lacks what it had confirmed, and send it a copy.
func (s Storage) Replace() error {
	if err := os.RemoveAll(s.path(damagedDir)); err != nil {
		return err
	}
	// After a crash between these steps, the store is still marked as damaged.
	if err := writeDiskID(string(s), newDiskID()); err != nil {
		return err
	}
	return moveInto(s.path(damagedDir), s.store().Root())
}
