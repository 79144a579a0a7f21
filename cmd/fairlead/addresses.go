package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/neterr"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// errAddressInUse means that another process listens on one of the node's addresses.
var errAddressInUse = errors.New("address already in use")

const (
	// addressWait is how long the node waits for an address before it gives up. That is enough
	// for a process that is exiting, or that got the port as an ephemeral one, to release it.
	addressWait          = 5 * time.Second
	addressRetryInterval = 250 * time.Millisecond
)

// awaitAddresses checks whether the node could not start because an address is in use. It
// returns nil once all are free, or errAddressInUse after addressWait.
func awaitAddresses(ctx context.Context, l config.ListenSection) error {
	for began := time.Now(); ; {
		err := probeAddresses(ctx, l)
		if err == nil || time.Since(began) > addressWait || !pause.For(ctx, addressRetryInterval) {
			return err
		}
	}
}

// probeAddresses briefly listens on each of the node's addresses.
func probeAddresses(ctx context.Context, l config.ListenSection) error {
	var lc net.ListenConfig
	for _, a := range []struct{ key, address string }{{"gossip", l.Gossip}, {"cluster", l.Cluster}, {"http", l.HTTP}} {
		listener, err := lc.Listen(ctx, "tcp", a.address)
		if err == nil {
			err = listener.Close()
		}
		if errors.Is(err, neterr.ErrAddressInUse) {
			return fmt.Errorf("listen.%s: %s: %w; stop the other process (find it with ss -ltnp) or choose another port", a.key, a.address, errAddressInUse)
		}
	}
	return nil
}
