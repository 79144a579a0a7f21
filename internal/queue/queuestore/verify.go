package queuestore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/fairlead-io/fairlead/internal/queue/natsstore"
)

// verifyTimeout allows for reading a large stream from a slow disk.
const verifyTimeout = 2 * time.Minute

// VerifySubject is where a server takes the name of a stream to verify. An empty reply means intact.
func VerifySubject(server string) string { return "fairlead.verify." + natsstore.PeerID(server) }

// Verify returns an error if a server's replica of a stream is damaged. It returns nil if the server
// is not running, or is too old to verify.
func Verify(ctx context.Context, conn *nats.Conn, server, stream string) error {
	ctx, cancel := context.WithTimeout(ctx, verifyTimeout)
	defer cancel()
	reply, err := conn.RequestWithContext(ctx, VerifySubject(server), []byte(stream))
	switch {
	case errors.Is(err, nats.ErrNoResponders):
		return nil
	case err != nil:
		return fmt.Errorf("verify the replica on queue server %s: %w", server, err)
	case len(reply.Data) > 0:
		return fmt.Errorf("the replica on queue server %s is damaged; waiting for another replica", server)
	}
	return nil
}
