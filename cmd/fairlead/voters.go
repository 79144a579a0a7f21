package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// voterProbeTimeout is the timeout for checking whether a voter is reachable.
const voterProbeTimeout = 3 * time.Second

// checkVotersUnreachable keeps a recovery or restore from duplicating a running cluster. An accepted TCP
// connection is enough: a node that is frozen or rejects our certificate is not lost.
func checkVotersUnreachable(ctx context.Context, servers []ledger.Server, remedy string) error {
	ctx, cancel := context.WithTimeout(ctx, voterProbeTimeout)
	defer cancel()
	reachable := make([]string, len(servers))
	var probes sync.WaitGroup
	for i, s := range servers {
		if !s.Voter {
			continue
		}
		probes.Go(func() {
			conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", s.Address)
			if err != nil {
				return
			}
			conn.Close()
			name := "a node"
			if s.Node != "" {
				name = "voter " + s.Node
			}
			reachable[i] = name + " is reachable at " + s.Address
		})
	}
	probes.Wait()
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err() // interrupted before the voters could answer
	}
	reachable = slices.DeleteFunc(reachable, func(text string) bool { return text == "" })
	if len(reachable) == 0 {
		return nil
	}
	return fmt.Errorf("%s: %s", strings.Join(reachable, ", "), remedy)
}
