package main

import (
	"log/slog"

	"github.com/fairlead-io/fairlead/internal/lib/floatingip"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/node"
)

// newDaemon creates the real node; tests substitute a fake.
func newDaemon(file *config.Node, log *slog.Logger, a attachments) (daemon, error) {
	return newNode(file, log, a)
}

func newNode(file *config.Node, log *slog.Logger, a attachments) (*node.Node, error) {
	if err := floatingip.WithholdCapabilities(); err != nil {
		log.Warn("adapters inherit CAP_NET_ADMIN and CAP_NET_RAW; use a build without cgo, and do not run as root", "error", err)
	}
	return node.New(node.Config{
		File: file, Version: buildVersion().Version, Log: log,
		Certifier: a.Link.Certifier(), Peers: a.Link.SetPeers,
		Waiting: a.Link.Ready, // otherwise `systemctl start` would block until the other nodes have started
		Lock:    a.Lock.File(), LockID: a.Lock.ID(), AwaitDeploy: a.AwaitDeploy, Debug: a.Debug,
		NoApplicationNotifications: a.DevDir != "", ApplicationDir: a.DevDir, ReadApplication: a.ReadDevFiles,
	})
}
