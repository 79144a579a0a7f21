// Command fairlead-queue-server provides a node's embedded queues. It runs NATS with JetStream,
// alone or clustered with the servers of other nodes. `fairlead run` starts it if queue_server
// is enabled; package runtime/queueserver documents the protocol between the two.
//
// The server fsyncs every message before acknowledging it, replicates each queue to three
// servers when three are available, deletes messages that every reader has settled, and replaces
// servers that have left permanently.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// maxSettings is the maximum length of a line of settings, in bytes.
const maxSettings = 8 << 20

// lockWait limits the wait for a previous process to release the directory. That process exits
// soon after its node does.
const lockWait = 20 * time.Second

func main() {
	// The program exits when standard input is closed. Signals from a terminal are for the node.
	signal.Ignore(os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	log := slog.New(slog.NewJSONHandler(os.Stderr, nil))
	if err := run(os.Stdin, os.Stdout, log); err != nil {
		log.Error(err.Error())
		os.Exit(1)
	}
}

func run(in io.Reader, out io.Writer, log *slog.Logger) error {
	lines := bufio.NewScanner(in)
	lines.Buffer(nil, maxSettings)
	first, err := next(lines)
	if err != nil {
		return fmt.Errorf("no settings on standard input (this program is started by `fairlead run`; see queue_server in the node file): %w", err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), lockWait)
	defer cancel()
	lock, err := datadir.Open(ctx, first.Dir)
	if err != nil {
		return err
	}
	defer lock.Close()
	if first.FastElections && !natsstore.ShortenElections(slices.Contains(first.Witnesses, first.Name)) {
		log.Warn("cannot shorten the election timeouts in this build; queues will fail over more slowly")
	}
	natsstore.ShortenRejoin()
	s, err := serve(first, log)
	if err != nil {
		return err
	}
	defer s.close()
	log.Info("queue server " + product.Version + " started") // the node relays only the message
	changes := make(chan queueserver.Settings)
	go func() { // exits when standard input is closed, which also ends the process
		defer close(changes)
		for {
			settings, err := next(lines)
			if err != nil {
				return
			}
			changes <- settings
		}
	}()
	return s.follow(changes, json.NewEncoder(out))
}

func next(lines *bufio.Scanner) (s queueserver.Settings, err error) {
	if !lines.Scan() {
		if err = lines.Err(); err == nil {
			err = errors.New("end of input")
		}
		return s, err
	}
	return s, json.Unmarshal(lines.Bytes(), &s)
}
