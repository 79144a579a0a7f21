package node

import (
	"context"
	"os"
	"time"

	"github.com/fairlead-io/fairlead/runtime/datadir"
)

// lockWait limits the wait for the processes of an earlier run to release the data directory.
const lockWait = 30 * time.Second

// directoryLock is the lock on the data directory.
type directoryLock struct {
	file *os.File // nil if the caller holds the lock and has not passed it
	id   string
	own  *datadir.Lock // nil if the caller holds the lock
}

// lockDirectory locks the data directory, unless the caller has.
func (n *Node) lockDirectory(ctx context.Context) error {
	dir := n.cfg.File.Node.DataDir
	if n.cfg.Lock != nil || datadir.HeldByProgram(dir) {
		n.lock = directoryLock{file: n.cfg.Lock, id: n.cfg.LockID}
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, lockWait)
	defer cancel()
	own, err := datadir.Open(ctx, dir, datadir.WithLog(n.log), datadir.Private())
	if err != nil {
		return err
	}
	n.lock = directoryLock{file: own.File(), id: own.ID(), own: own}
	return nil
}

func (l directoryLock) release() error {
	if l.own == nil {
		return nil
	}
	return l.own.Close()
}
