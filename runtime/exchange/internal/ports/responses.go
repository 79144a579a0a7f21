package ports

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// maxResponse keeps an endless response from filling the disk. A node cannot store a larger one.
	maxResponse = 16 << 30
	// fetchWithin is how long a spooled response waits for the node that sent the message.
	fetchWithin = time.Minute
)

// LostResponse returns what remains of a response without its body.
func LostResponse(r *adapterpb.Response, reason string) *adapterpb.Response {
	return &adapterpb.Response{ContentType: r.GetContentType(), Summary: r.GetSummary(), Lost: reason}
}

// heldResponses has the spooled responses that other nodes have yet to fetch. They need a call of
// their own, because the reply to Deliver is a single message. Safe for concurrent use.
type heldResponses struct {
	mu      sync.Mutex
	byToken map[string]heldResponse
}

type heldResponse struct {
	path string
	room *spool.Reservation
}

// hold takes over room, and replaces the path of a spooled response with a token.
func (h *heldResponses) hold(r *adapterpb.Response, room *spool.Reservation) {
	part := r.GetSpooled()
	if part == nil || room == nil {
		room.Free()
		return
	}
	room.Grow(part.GetSize())
	token := rand.Text()
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.byToken == nil {
		h.byToken = map[string]heldResponse{}
	}
	h.byToken[token] = heldResponse{part.GetSpooled(), room}
	part.Content = &adapterpb.Part_Spooled{Spooled: token}
	time.AfterFunc(fetchWithin, func() { h.take(token).room.Free() })
}

// take returns the zero value for an unknown token.
func (h *heldResponses) take(token string) heldResponse {
	h.mu.Lock()
	defer h.mu.Unlock()
	defer delete(h.byToken, token)
	return h.byToken[token]
}

// ServeResponse streams the body of a spooled response to the node that sent the message, once.
func (p *Local) ServeResponse(token string, stream peerpb.Peer_ContentServer) error {
	held := p.responses.take(token)
	if held.room == nil {
		return errors.New("the response is no longer in the spool")
	}
	defer held.room.Free()
	f, err := os.Open(held.path)
	if err != nil {
		return fmt.Errorf("spool: %w", err)
	}
	defer f.Close()
	for buf := make([]byte, chunkSize); ; {
		n, err := f.Read(buf)
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("spool: %w", err)
		}
		if err := stream.Send(&peerpb.ContentReply{Data: buf[:n]}); err != nil {
			return err
		}
	}
}

// fetchResponse moves the body of a response into room, if the port's node has spooled it.
func fetchResponse(ctx context.Context, client peerpb.PeerClient, r *adapterpb.Response, room *spool.Reservation) *adapterpb.Response {
	part := r.GetSpooled()
	if part == nil {
		return r
	}
	if err := fetchPart(ctx, client, part, room); err != nil {
		return LostResponse(r, "cannot fetch the response from the port's node: "+err.Error())
	}
	if part.GetSpooled() == "" {
		r.Body = part.GetInline()
		r.Spooled = nil
	}
	return r
}

func fetchPart(ctx context.Context, client peerpb.PeerClient, part *adapterpb.Part, room *spool.Reservation) error {
	if room == nil {
		return errors.New("the adapter has spooled it unasked")
	}
	stream, err := client.Content(ctx, &peerpb.ContentRequest{Response: part.GetSpooled()})
	if err != nil {
		return err
	}
	in, err := newIncoming(0, part, room)
	if err != nil {
		return err
	}
	defer in.close()
	for {
		chunk, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return in.finish()
		} else if err != nil {
			return err
		}
		if err := in.write(chunk.GetData()); err != nil {
			return err
		}
	}
}
