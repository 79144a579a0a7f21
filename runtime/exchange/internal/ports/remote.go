package ports

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"path/filepath"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/growing"
	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/exchange/internal/spool"
	"github.com/fairlead-io/fairlead/runtime/ownership"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// chunkSize is the maximum amount of content in one message between nodes.
const chunkSize = 128 << 10

// withdrawRetryDelay is the delay between withdrawal requests. They are repeated because one can
// overtake the call that it withdraws.
const withdrawRetryDelay = 200 * time.Millisecond

// CallRemote passes a request to a port on another node.
func CallRemote(ctx context.Context, client peerpb.PeerClient, t ownership.Tenure, r Request) (Reply, error) {
	var withdrawing sync.WaitGroup
	defer withdrawing.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stream, err := client.Deliver(ctx)
	if err != nil {
		return Reply{}, Unreachable("send port %s: %v", r.Port, err)
	}
	if r.Withdraw != nil {
		withdrawing.Go(func() { forwardWithdrawal(ctx, client, &r) })
	}
	err = sendContent(stream, t, &r)
	if err != nil && !errors.Is(err, io.EOF) {
		return Reply{}, fmt.Errorf("send port %s: %w: %w", r.Port, ErrInterrupted, err)
	}
	reply, err := stream.CloseAndRecv() // if sendContent returned io.EOF, err is the reason why the stream ended
	switch {
	case err != nil:
		return Reply{}, fmt.Errorf("send port %s: %w: %w", r.Port, ErrInterrupted, err)
	case reply.GetInterrupted():
		return Reply{}, fmt.Errorf("%s: %w", reply.GetError().GetText(), ErrInterrupted)
	case reply.GetWithdrawn():
		return Reply{}, ErrWithdrawn
	}
	return Reply{
		Arrival: reply.GetArrival(), Inferred: reply.GetInferred(), Receipt: reply.GetReceipt(), Replaced: reply.GetReplaced(),
		Written: reply.GetWritten(), Address: reply.GetAddress(), Answer: reply.GetAnswer(), Superseded: reply.GetSuperseded(),
		Destination: reply.GetDestination(), Dropped: reply.GetDropped(), Response: fetchResponse(ctx, client, reply.GetResponse(), r.ResponseRoom),
	}, ErrorOf(reply.GetError())
}

// forwardWithdrawal notifies the other node if the request is withdrawn, and repeats that until
// ctx is done.
func forwardWithdrawal(ctx context.Context, client peerpb.PeerClient, r *Request) {
	for withdrawn := false; !withdrawn; {
		select {
		case <-r.Withdraw:
			withdrawn = true
		case <-time.After(withdrawRetryDelay):
			withdrawn = r.isPaused()
		case <-ctx.Done():
			return
		}
	}
	for {
		_, err := client.Withdraw(ctx, &peerpb.WithdrawRequest{Port: r.Port, Message: r.Message.GetId()})
		if err != nil || !pause.For(ctx, withdrawRetryDelay) {
			return
		}
	}
}

// Withdraw cancels another node's call, without any effect, if it is still waiting for a slot or
// for the rate limiter.
func (p *Local) Withdraw(port, message string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if withdraw := p.withdrawals[messageAtPort{port, message}]; withdraw != nil {
		withdraw()
	}
}

// callFor is Call on behalf of another node, which can withdraw the request.
func (p *Local) callFor(ctx context.Context, r Request) (Reply, error) {
	withdrawn, withdraw := context.WithCancel(context.Background())
	defer withdraw()
	key := messageAtPort{r.Port, r.Message.GetId()}
	p.mu.Lock()
	p.withdrawals[key] = withdraw
	r.Withdraw = withdrawn.Done()
	p.mu.Unlock()
	defer func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.withdrawals, key)
	}()
	return p.Call(ctx, r)
}

func sendContent(stream peerpb.Peer_DeliverClient, t ownership.Tenure, r *Request) error {
	err := stream.Send(&peerpb.DeliverRequest{Kind: &peerpb.DeliverRequest_Head_{Head: &peerpb.DeliverRequest_Head{
		Port: r.Port, Message: WithoutContent(r.Message), Group: t.Group, Incarnation: t.Incarnation, Epoch: t.Epoch,
		Op: int32(r.Op), Probe: r.Op == OpProbe, Receipt: r.Receipt, Repeated: r.Repeated, WithoutContent: r.probesByChecksum(),
		WantsResponse: r.WantsResponse, SenderWaits: r.SenderWaits, LargeResponse: r.ResponseRoom != nil,
	}}})
	hasContent := r.Op.NeedsContent() && !r.probesByChecksum()
	if err != nil || !hasContent {
		return err
	}
	for i, p := range r.Message.GetParts() {
		if err := sendPart(stream, i, p, r.Growth); err != nil {
			return err
		}
	}
	return nil
}

func sendPart(stream peerpb.Peer_DeliverClient, i int, p *adapterpb.Part, g *growing.Content) error {
	chunk := func(data []byte) error {
		return stream.Send(&peerpb.DeliverRequest{Kind: &peerpb.DeliverRequest_Chunk_{
			Chunk: &peerpb.DeliverRequest_Chunk{Part: int32(i), Data: data},
		}})
	}
	inline, ok := p.GetContent().(*adapterpb.Part_Inline)
	if ok {
		for data := inline.Inline; len(data) > 0; {
			n := min(len(data), chunkSize)
			if err := chunk(data[:n]); err != nil {
				return err
			}
			data = data[n:]
		}
		return nil
	}
	f, err := os.Open(p.GetSpooled())
	if err != nil {
		return fmt.Errorf("spool: %w", err)
	}
	defer f.Close()
	var content io.Reader = f
	if p.GetGrowing() {
		content = &growingReader{ctx: stream.Context(), file: f, content: g}
	}
	buf := make([]byte, chunkSize)
	for err == nil {
		var n int
		n, err = content.Read(buf)
		if n > 0 {
			if err := chunk(buf[:n]); err != nil {
				return err
			}
		}
	}
	if p.GetGrowing() {
		// Send the final chunk even after a failure, so that the other node replies whether
		// anything arrived.
		end := &peerpb.DeliverRequest_Chunk{Part: int32(i)}
		if errors.Is(err, io.EOF) {
			whole, _ := g.State()
			end.Sha256 = whole.SHA256
		} else {
			end.Broken = err.Error()
		}
		return stream.Send(&peerpb.DeliverRequest{Kind: &peerpb.DeliverRequest_Chunk_{Chunk: end}})
	}
	if !errors.Is(err, io.EOF) {
		return fmt.Errorf("spool: %w", err)
	}
	return nil
}

// Serve handles another node's Deliver call using this node's ports. admit checks that the
// caller may send for its group and that the port is assigned to this node.
func (p *Local) Serve(stream peerpb.Peer_DeliverServer, space *spool.Spool, admit func(*peerpb.DeliverRequest_Head) error) error {
	ctx := stream.Context()
	first, err := stream.Recv()
	if err != nil {
		return err
	}
	head := first.GetHead()
	if head == nil {
		return errors.New("deliver: stream does not start with a head message")
	}
	if err := admit(head); err != nil {
		return stream.SendAndClose(reply(Reply{}, err))
	}
	m := head.GetMessage()
	r := Request{Op: Op(head.GetOp()), Port: head.GetPort(), Message: m, Receipt: head.GetReceipt(), Repeated: head.GetRepeated(), WantsResponse: head.GetWantsResponse()}
	switch {
	case r.Op < OpSend || r.Op > OpCheckConnection:
		return stream.SendAndClose(reply(Reply{}, Unreachable("this node does not support send port operation %d", r.Op)))
	case !r.Op.NeedsContent(), r.Op == OpProbe && head.GetWithoutContent():
		return stream.SendAndClose(reply(p.Call(ctx, r)))
	}
	room, err := space.Reserve(ctx, spooledBytes(m), func() {})
	if errors.Is(err, datadir.ErrNoSpace) {
		// Nothing was sent, and the port still takes smaller messages.
		busy := &adapterpb.Error{Kind: adapterpb.Error_BUSY, Text: "on the port's node: " + err.Error()}
		return stream.SendAndClose(reply(Reply{}, ErrorOf(busy)))
	}
	if err != nil {
		return err
	}
	defer room.Free()
	r.SenderWaits = head.GetSenderWaits()
	if head.GetLargeResponse() {
		r.ResponseRoom = space.Scratch()
	}
	answer := func(result Reply, err error) error {
		p.responses.hold(result.Response, r.ResponseRoom)
		return stream.SendAndClose(reply(result, err))
	}
	if len(m.GetParts()) == 1 && m.GetParts()[0].GetGrowing() {
		return answer(p.serveGrowing(stream, r, room))
	}
	if err := receiveContent(stream, m, room); err != nil {
		// The port has not been sent anything yet.
		return stream.SendAndClose(reply(Reply{}, Unreachable("receive content from the sending node: %v", err)))
	}
	return answer(p.callFor(ctx, r))
}

// serveGrowing sends a message whose content the other node is still receiving.
func (p *Local) serveGrowing(stream peerpb.Peer_DeliverServer, r Request, room *spool.Reservation) (Reply, error) {
	m := r.Message
	in, err := newIncoming(0, proto.CloneOf(m.GetParts()[0]), room) // a copy, because the handler reads m concurrently
	if err != nil || in.file == nil {
		return Reply{}, Unreachable("receive content from the sending node: cannot create a spool file for %d bytes: %v", m.GetParts()[0].GetSize(), err)
	}
	defer in.close()
	m.Parts[0].Content = &adapterpb.Part_Spooled{Spooled: in.file.Name()}
	r.Growth = growing.NewContent()
	var answer Reply
	sent := make(chan error, 1)
	go func() { // ends when the growth or the stream ends
		var err error
		answer, err = p.callFor(stream.Context(), r)
		sent <- err
	}()
	// The port may answer before it has all content.
	for !ended(r.Growth) && len(sent) == 0 {
		if err := in.receiveNext(stream, r.Growth); err != nil {
			r.Growth.Break(fmt.Errorf("receive content from the sending node: %w", err))
		}
	}
	err = <-sent
	return answer, err
}

func ended(g *growing.Content) bool {
	now, _ := g.State()
	return now.Ended()
}

// receiveNext receives the next chunk of growing content.
func (in *incoming) receiveNext(stream peerpb.Peer_DeliverServer, g *growing.Content) error {
	req, err := stream.Recv()
	if err != nil {
		return err
	}
	if broken := req.GetChunk().GetBroken(); broken != "" {
		return errors.New(broken)
	}
	if sum := req.GetChunk().GetSha256(); len(sum) > 0 {
		in.part.Sha256 = sum
		if err := in.check(); err != nil {
			return err
		}
		g.Complete(in.part.GetSize(), in.part.GetSha256())
		return nil
	}
	if err := in.write(req.GetChunk().GetData()); err != nil {
		return err
	}
	g.Grow(in.size)
	return nil
}

func reply(r Reply, err error) *peerpb.DeliverReply {
	return &peerpb.DeliverReply{
		Arrival: r.Arrival, Inferred: r.Inferred, Receipt: r.Receipt, Replaced: r.Replaced, Destination: r.Destination, Dropped: r.Dropped, Response: r.Response,
		Written: r.Written, Address: r.Address, Answer: r.Answer, Superseded: r.Superseded,
		Error: ToWire(err), Interrupted: errors.Is(err, ErrInterrupted), Withdrawn: errors.Is(err, ErrWithdrawn),
	}
}

func spooledBytes(m *Message) int64 {
	var n int64
	for _, p := range m.GetParts() {
		if p.GetSize() > spool.InlineMax {
			n += p.GetSize()
		}
	}
	return n
}

// receiveContent receives the message's parts into memory or the spool, and verifies their
// sizes and checksums.
func receiveContent(stream peerpb.Peer_DeliverServer, m *Message, room *spool.Reservation) error {
	parts := make([]*incoming, len(m.GetParts()))
	for i, p := range m.GetParts() {
		in, err := newIncoming(i, p, room)
		if err != nil {
			return err
		}
		defer in.close()
		parts[i] = in
	}
	for {
		req, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		chunk := req.GetChunk()
		inRange := chunk.GetPart() >= 0 && int(chunk.GetPart()) < len(parts)
		if chunk == nil || !inRange {
			return errors.New("received a chunk for an unknown part")
		}
		if err := parts[chunk.GetPart()].write(chunk.GetData()); err != nil {
			return err
		}
	}
	for i, in := range parts {
		if err := in.finish(); err != nil {
			return fmt.Errorf("part %d: %w", i, err)
		}
	}
	return nil
}

// incoming is a part that is being received from another node.
type incoming struct {
	part *adapterpb.Part
	data []byte
	file *os.File
	sum  hash.Hash
	size int64
}

func newIncoming(i int, p *adapterpb.Part, room *spool.Reservation) (*incoming, error) {
	in := &incoming{part: p, sum: sha256.New()}
	if p.GetSize() <= spool.InlineMax {
		return in, nil
	}
	dir, err := room.Path()
	if err != nil {
		return nil, err
	}
	in.file, err = os.OpenFile(filepath.Join(dir, fmt.Sprintf("part-%d", i)), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, fmt.Errorf("spool: %w", err)
	}
	return in, nil
}

func (in *incoming) write(data []byte) error {
	in.size += int64(len(data))
	if in.size > in.part.GetSize() {
		return fmt.Errorf("received more than the expected %d bytes", in.part.GetSize())
	}
	in.sum.Write(data)
	if in.file == nil {
		in.data = append(in.data, data...)
		return nil
	}
	_, err := in.file.Write(data)
	return err
}

// check verifies the size and checksum that the other node announced.
func (in *incoming) check() error {
	switch {
	case in.size != in.part.GetSize():
		return fmt.Errorf("received %d bytes; expected %d", in.size, in.part.GetSize())
	case string(in.sum.Sum(nil)) != string(in.part.GetSha256()):
		return errors.New("checksum mismatch")
	}
	return nil
}

func (in *incoming) finish() error {
	if err := in.check(); err != nil {
		return err
	}
	if in.file == nil {
		in.part.Content = &adapterpb.Part_Inline{Inline: in.data}
		return nil
	}
	in.part.Content = &adapterpb.Part_Spooled{Spooled: in.file.Name()}
	return in.file.Close()
}

// close closes the file if finish did not.
func (in *incoming) close() {
	if in.file != nil {
		_ = in.file.Close()
	}
}
