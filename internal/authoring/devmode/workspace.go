// Package devmode runs an application on a local node: it configures the node, deploys the files
// whenever they change, and reports each message.
package devmode

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

const (
	stateDir = ".fairlead"
	// DefaultConsole is used if it is free.
	DefaultConsole = "127.0.0.1:7948"
	lockWait       = 5 * time.Second
)

// Options configure a Workspace.
type Options struct {
	// Dir is the application's directory, as an absolute path.
	Dir string
	// Console is a loopback address, or empty for a free one.
	Console     string
	AdapterDirs []string
	CommandDir  string
}

// Workspace has the files and ports of a local node.
type Workspace struct {
	Node *config.Node
	// Lock is the lock on the node's data directory.
	Lock *datadir.Lock
	Log  *os.File

	cleanups []func() error
}

// Open prepares the node. It keeps the data of earlier runs, because queues, batches and stored
// content may have the only copy of a message.
func Open(ctx context.Context, o Options) (_ *Workspace, err error) {
	if address, err := netip.ParseAddrPort(o.Console); o.Console != "" && (err != nil || !address.Addr().IsLoopback() || address.Port() == 0) {
		return nil, fmt.Errorf("invalid console address %q: must be a loopback address such as %s, because the console has no sign-in", o.Console, DefaultConsole)
	}
	w := &Workspace{}
	defer func() {
		if err != nil {
			err = errors.Join(err, w.Close())
		}
	}()
	state := filepath.Join(o.Dir, stateDir)
	if _, err := w.lock(ctx, state); err != nil {
		return nil, err
	}
	data := filepath.Join(state, "data")
	if err := os.WriteFile(filepath.Join(state, ".gitignore"), []byte("*\n"), 0o600); err != nil {
		return nil, err
	}
	if w.Lock, err = w.lock(ctx, data); err != nil {
		return nil, err
	}
	if w.Log, err = os.Create(filepath.Join(state, "node.log")); err != nil {
		return nil, err
	}
	w.cleanups = append(w.cleanups, w.Log.Close)
	return w, w.configure(o, state, data)
}

// Close releases the locks and ports. Stop the node first.
func (w *Workspace) Close() (err error) {
	for _, cleanup := range slices.Backward(w.cleanups) {
		err = errors.Join(err, cleanup())
	}
	return err
}

func (w *Workspace) lock(ctx context.Context, dir string) (*datadir.Lock, error) {
	ctx, cancel := context.WithTimeout(ctx, lockWait)
	defer cancel()
	lock, err := datadir.Open(ctx, dir)
	if held := (*datadir.HeldError)(nil); errors.As(err, &held) {
		return nil, fmt.Errorf("fairlead dev is already running in %s; stop it first", filepath.Dir(dir))
	} else if err != nil {
		return nil, err
	}
	w.cleanups = append(w.cleanups, lock.Close)
	return lock, nil
}

func (w *Workspace) configure(o Options, state, data string) error {
	socket, err := w.chooseSocket(state)
	if err != nil {
		return err
	}
	first, release, err := freeport.Take(5) // the queue server also uses the port after its own
	if err != nil {
		return err
	}
	w.cleanups = append(w.cleanups, func() error { release(); return nil })
	address := func(i int) string { return fmt.Sprint("127.0.0.1:", first+i) }
	if o.Console == "" {
		o.Console = address(2)
		if l, err := net.Listen("tcp", DefaultConsole); err == nil && l.Close() == nil {
			o.Console = DefaultConsole
		}
	}
	w.Node, err = config.LoadNode("", config.WithOverrides(map[string]any{
		"node.name": "dev", "node.data_dir": data, "node.adapter_dirs": o.AdapterDirs, "node.take_rebuilt": true,
		"listen.gossip": address(0), "listen.cluster": address(1), "listen.http": o.Console, "listen.socket": socket,
		"listen.http_access": config.HTTPOpen, "cluster.name": "dev", "cluster.standalone": true,
		"queue_server.enabled": hasProgram(o.AdapterDirs, queueserver.Program), "queue_server.listen": address(3),
		"secrets.command_dir": o.CommandDir,
		"console.read_only":   true, // the next save would undo an edit
	}))
	return err
}

func hasProgram(dirs []string, name string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool {
		_, err := exec.LookPath(filepath.Join(dir, name))
		return err == nil
	})
}
