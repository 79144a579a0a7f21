package node_test

import (
	"context"
	"errors"
	"log"
	"log/slog"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/node"
)

// Adapters stay separate programs, which the node starts from adapter_dirs.
const nodeFile = `
node: {name: orders-1, data_dir: data, adapter_dirs: [/usr/lib/fairlead/adapters]}
listen: {socket: fairlead.sock}
cluster: {name: orders}
`

const deployment = `
receive_locations:
  inbox: {adapter: file, endpoint: {directory: /srv/in}, to: [outbox]}
send_ports:
  outbox: {adapter: file, endpoint: {directory: /srv/out}}
`

// This program runs a single node with one flow until it is interrupted.
func Example() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := runEmbedded(ctx, nodeFile, deployment)
	stop()
	if err != nil {
		log.Fatal(err)
	}
}

func runEmbedded(ctx context.Context, nodeFile, deployment string) (err error) {
	file, err := config.ParseNode("node.yaml", []byte(nodeFile))
	if err != nil {
		return err
	}
	n, err := node.New(node.Config{File: file, Version: "0.4.0", Log: slog.Default()})
	if err != nil {
		return err
	}
	if err := n.Start(ctx); err != nil {
		return err
	}
	defer func() {
		// After a signal ctx is done, but the node needs time to drain.
		draining, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		err = errors.Join(err, n.Stop(draining))
	}()

	if err := awaitReady(ctx, n); err != nil {
		return err
	}
	if _, err := n.Deploy(ctx, api.DeployRequest{Source: deployment}); err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		return nil
	case <-n.Done():
		return n.Err()
	}
}

// awaitReady waits until the node has formed its cluster. It accepts no deployment before that.
func awaitReady(ctx context.Context, n *node.Node) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for {
		err := n.Ready(ctx)
		if err == nil || ctx.Err() != nil {
			return err
		}
		time.Sleep(100 * time.Millisecond)
	}
}
