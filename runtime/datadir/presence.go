package datadir

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"
)

// On a shared file system, nodes on two machines can each lock the same data directory and end
// up using the same ledger. To prevent that, a node writes a heartbeat to a file in such a
// directory, and a node that sees the file change refuses to start.

const (
	// presenceName is the name of the heartbeat file in the data directory.
	presenceName = "in-use"
	// heartbeatInterval is how often the file is written. A file that has not changed for
	// staleAfter was left by a dead node.
	heartbeatInterval = 2 * time.Second
	staleAfter        = 4 * heartbeatInterval
)

// UsedError is returned when a node on another machine uses the data directory.
type UsedError struct {
	// Path is the heartbeat file, and By is how the other node identifies itself in it.
	Path, By string
}

func (e *UsedError) Error() string {
	return fmt.Sprintf("node.data_dir is on a shared file system and is already in use (%s, according to %s): give each node its own data_dir on a local disk", e.By, e.Path)
}

// presence writes the heartbeat file.
type presence struct {
	path string
	own  string // prefix of this node's heartbeats
	log  *slog.Logger

	stop context.CancelFunc
	done sync.WaitGroup
}

// startPresence starts writing heartbeats. It returns a *UsedError if another node is already
// doing so.
func startPresence(ctx context.Context, path string, log *slog.Logger) (*presence, error) {
	before, err := os.ReadFile(path)
	for waited := time.Duration(0); err == nil && waited < staleAfter; waited += heartbeatInterval {
		if !wait(ctx, heartbeatInterval) {
			return nil, context.Cause(ctx)
		}
		now, readErr := os.ReadFile(path)
		if readErr == nil && !bytes.Equal(now, before) {
			return nil, &UsedError{Path: path, By: string(bytes.TrimSpace(now))}
		}
	}
	host, _ := os.Hostname() // for display only
	p := &presence{path: path, own: fmt.Sprintf("a node on %s, %s", host, rand.Text()), log: log}
	// If two nodes start at the same time, the one that writes last continues.
	if err := p.write(); err != nil {
		return nil, err
	}
	if !wait(ctx, heartbeatInterval) {
		return nil, context.Cause(ctx)
	}
	if other := p.other(); other != "" {
		return nil, &UsedError{Path: path, By: other}
	}
	beating, stop := context.WithCancel(context.WithoutCancel(ctx))
	p.stop = stop
	p.done.Go(func() { p.heartbeat(beating) })
	return p, nil
}

// wait sleeps for d. It returns false if ctx is done first.
func wait(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

func (p *presence) write() error {
	text := fmt.Sprintf("%s, %s\n", p.own, time.Now().UTC().Format(time.RFC3339Nano))
	if err := os.WriteFile(p.path, []byte(text), 0o600); err != nil {
		return fmt.Errorf("node.data_dir: %w", err)
	}
	return nil
}

// other returns the file's content if another node has overwritten it, and "" otherwise.
func (p *presence) other() string {
	now, err := os.ReadFile(p.path)
	if err != nil || len(now) == 0 || bytes.HasPrefix(now, []byte(p.own)) {
		return ""
	}
	return string(bytes.TrimSpace(now))
}

// heartbeat writes the file until ctx is done. It also checks for another node, which may have
// taken over the directory while this one was frozen.
func (p *presence) heartbeat(ctx context.Context) {
	for logged := false; wait(ctx, heartbeatInterval); {
		if other := p.other(); other != "" && !logged {
			logged = true
			p.log.Error("another node is using this node's data directory; stop one of them", "other", other, "file", p.path)
		}
		if err := p.write(); err != nil {
			p.log.Warn("cannot mark the data directory as in use", "error", err)
		}
	}
}

// close deletes the file, so that the next node does not have to wait. It may be called
// repeatedly.
func (p *presence) close() error {
	if p == nil {
		return nil
	}
	p.stop()
	p.done.Wait()
	if p.other() != "" {
		return nil
	}
	if err := os.Remove(p.path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
