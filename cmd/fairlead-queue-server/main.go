// Command fairlead-queue-server keeps queues for the adapters of a node: NATS with JetStream,
// alone or together with those of other nodes. `fairlead run` starts it where the node file has
// queue_server; package runtime/queueserver says how the two speak with each other.
//
// The program syncs every message to disk before it confirms the message, stores each queue on
// three servers if there are as many, deletes messages that every reader has settled, and
// replaces servers that have left for good.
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
	"syscall"
	"time"

	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

// maxSettings bounds a line of settings.
const maxSettings = 8 << 20

// lockWait bounds the wait for an earlier process with the same directory, which ends soon after
// its node.
const lockWait = 20 * time.Second

func main() {
	// The program ends with its input. A terminal's signals are meant for the node.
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
		return fmt.Errorf("no settings on standard input: this program is started by `fairlead run`, see queue_server in the node file: %w", err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), lockWait)
	defer cancel()
	lock, err := datadir.Open(ctx, first.Dir)
	if err != nil {
		return err
	}
	defer lock.Close()
	s, err := serve(first, log)
	if err != nil {
		return err
	}
	defer s.close()
	changes := make(chan queueserver.Settings)
	go func() { // ends with the input, and the process with it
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
			err = errors.New("it has ended")
		}
		return s, err
	}
	return s, json.Unmarshal(lines.Bytes(), &s)
}
