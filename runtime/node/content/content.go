// Package content retrieves message content: from a stored copy on any node if there is one, and
// otherwise from the source. It also resends stored copies.
package content

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/deployed"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/kept"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/node/groups"
	"github.com/fairlead-io/fairlead/runtime/node/peers"
	"github.com/fairlead-io/fairlead/runtime/secrets"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
	"github.com/fairlead-io/fairlead/runtime/view"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	contentPiece = 64 << 10
	// maxParts is the maximum number of parts to search for among a message's copies.
	maxParts = 1000
)

// Config configures a node's Finder.
type Config struct {
	// Node is this node's name.
	Node     string
	Deployed *deployed.Cache
	Peers    *peers.Peers
	Members  func() []membership.Member
	View     *view.View
	// Copies holds the copies in the message history. Kept holds content that the source cannot
	// redeliver. Groups reads from the sources.
	Copies *tracking.Store
	Kept   *kept.Store
	Groups *groups.Groups
	// FindShared finds content on the queue servers. Default: Groups.FindShared.
	FindShared func(ctx context.Context, record, key string) (message string, c *adapterpb.Content, err error)
	// Identity decrypts the properties of copies.
	Identity *secrets.Identity
	// Dial returns the connection to another node. NewID returns a new message ID.
	Dial  func(node string) (grpc.ClientConnInterface, error)
	NewID func() string
}

// Finder retrieves content on behalf of one node. Safe for concurrent use.
type Finder struct {
	cfg       Config
	resending sync.Map // IDs of the messages for which startResend is running
	reports   reportCache
}

// New returns a Finder.
func New(cfg Config) *Finder {
	if cfg.FindShared == nil {
		cfg.FindShared = cfg.Groups.FindShared
	}
	return &Finder{cfg: cfg}
}

var _ api.ContentStore = (*Finder)(nil)

// Content implements api.ContentStore.
func (f *Finder) Content(ctx context.Context, id string, part int) (*api.Content, error) {
	m, err := f.cfg.View.Message(ctx, id)
	if err != nil {
		return nil, err
	}
	if err := api.Authorize(ctx, f.targetOf(m.Location)); err != nil {
		return nil, err
	}
	if parent, _ := pipeline.ParentOf(m.ID, m.Context); parent != "" {
		return nil, api.NotFound("message %s is a part, and parts are not stored; use the ID of its item, %s", m.ID, parent)
	}
	ask := &peerpb.ContentRequest{Message: m.ID, Record: cmp.Or(m.Record, m.Location), Key: m.Key, Location: m.Location, Part: int32(min(part, maxParts))}
	found, err := f.copyOf(ctx, ask)
	if err != nil {
		return nil, api.NotFound("message %s: %v", m.ID, err)
	}
	why := ""
	undecided := m.State == api.MessageSuspended || m.State == api.MessageInFlight || m.State == api.MessageInDoubt
	if found == nil && undecided && !m.Former {
		ask.Source = true
		if found, err = f.findOn(ctx, m.Node, ask); err != nil {
			why = "it cannot be read from its source: " + err.Error() + "; "
		}
	}
	if found == nil {
		why += f.explainNoContent(m, f.explainMissing(ctx, m))
		return nil, api.NotFound("the content of message %s is not available: %s", m.ID, why)
	}
	found.Name = cmp.Or(found.Name, m.Name, m.Key)
	return found, nil
}

// explainNoContent adds to a reason where to look for content of which no running node has a copy.
func (f *Finder) explainNoContent(m *api.Message, why string) string {
	if down := f.explainDownNodes(); down != "" && !isErased(m) {
		why = down + "; otherwise " + why
	}
	if m.State == api.MessageSuspended && !m.Gone && m.Where != "" {
		why = "the original is " + m.Where + "; " + why
	}
	return why
}

// explainDownNodes names the nodes that could not be asked for a copy, or returns "".
func (f *Finder) explainDownNodes() string {
	var down []string
	for _, member := range f.cfg.Members() {
		if member.State != membership.Alive {
			down = append(down, member.Name)
		}
	}
	if len(down) == 0 {
		return ""
	}
	return "a copy may be on node " + strings.Join(down, " or ") + ", which is down; try again if that node returns with its disk"
}

// targetOf returns a location with its host and group, which are empty if it is not deployed.
func (f *Finder) targetOf(location string) api.Target {
	part := api.Target{Location: location}
	f.cfg.Deployed.View(func(s *pb.State) {
		if d := f.cfg.Deployed.Of(s); d != nil {
			part.Host, part.Group = d.ReceiveLocations[location].Host, d.LocationGroup(location)
		}
	})
	return part
}

// copyOf searches this node and then the others for a copy. It returns nil if there is none.
func (f *Finder) copyOf(ctx context.Context, r *peerpb.ContentRequest) (*api.Content, error) {
	found, err := f.findLocal(ctx, r)
	for _, m := range f.cfg.Members() {
		if found != nil || ctx.Err() != nil {
			break
		}
		if m.Name == f.cfg.Node || m.State != membership.Alive {
			continue
		}
		there, failure := f.findOn(ctx, m.Name, r)
		found, err = there, errors.Join(err, failure)
	}
	if found != nil {
		return found, nil
	}
	return nil, err
}

// findLocal finds content on this node, or reads it from the source if the request asks for that.
func (f *Finder) findLocal(ctx context.Context, r *peerpb.ContentRequest) (*api.Content, error) {
	part := int(r.GetPart())
	if r.GetSource() {
		opened, err := f.cfg.Groups.Look(ctx, r.GetLocation(), r.GetKey(), part)
		if err != nil {
			return nil, err
		}
		if opened == nil {
			return nil, fmt.Errorf("%s does not run location %s", f.cfg.Node, r.GetLocation())
		}
		return contentOf(opened, "its source, read by "+f.cfg.Node), nil
	}
	if part == tracking.ManifestPart {
		return f.findManifest(r.GetMessage())
	}
	if there := f.cfg.Copies.HasContent(r.GetMessage(), maxParts); len(there) > 0 {
		if !slices.Contains(there, part) {
			return nil, fmt.Errorf("it has no part %d; it has %d parts, numbered from 0", part, len(there))
		}
		body, size, err := f.cfg.Copies.OpenContent(r.GetMessage(), part)
		if err == nil {
			return &api.Content{Size: size, Parts: len(there), From: "a copy on " + f.cfg.Node, Body: body}, nil
		} else if !errors.Is(err, tracking.ErrNoContent) { // it may have been deleted in the meantime
			return nil, err
		}
	}
	if r.GetKey() == "" { // the request is only for a copy in the history
		return nil, nil
	}
	from := "the only copy, on " + f.cfg.Node
	message, content, err := f.cfg.Kept.Find(ctx, r.GetRecord(), r.GetKey())
	if err == nil && content == nil {
		from = "the queue servers"
		message, content, err = f.cfg.FindShared(ctx, r.GetRecord(), r.GetKey())
	}
	if err != nil || content == nil || message != r.GetMessage() {
		return nil, err
	}
	opened, err := exchange.OpenPart(content, part)
	if err != nil {
		return nil, err
	}
	return contentOf(opened, from), nil
}

func contentOf(l *exchange.ContentView, from string) *api.Content {
	return &api.Content{Name: l.Name, Type: l.ContentType, Size: l.Size, Parts: l.Parts, From: from, Body: l.Body}
}

// findOn requests content from a node. It returns nil if the node does not have it.
func (f *Finder) findOn(ctx context.Context, node string, r *peerpb.ContentRequest) (*api.Content, error) {
	if node == f.cfg.Node {
		return f.findLocal(ctx, r)
	}
	if node == "" {
		return nil, errors.New("no node is currently running its location")
	}
	client, err := f.cfg.Peers.Client(node)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	stream, err := client.Content(ctx, r)
	if err != nil {
		cancel()
		return nil, err
	}
	head, err := stream.Recv()
	if err != nil {
		cancel()
		if errors.Is(err, io.EOF) {
			return nil, nil
		}
		if s := status.Convert(err); s.Code() == codes.FailedPrecondition {
			return nil, errors.New(s.Message())
		}
		return nil, err
	}
	return &api.Content{
		Name: head.GetName(), Type: head.GetContentType(), Size: head.GetSize(), Parts: int(head.GetParts()), From: head.GetFrom(),
		Body: &remoteContent{stream: stream, cancel: cancel},
	}, nil
}

// remoteContent reads content streamed by another node.
type remoteContent struct {
	stream interface {
		Recv() (*peerpb.ContentReply, error)
	}
	cancel context.CancelFunc
	rest   []byte
}

func (c *remoteContent) Read(b []byte) (int, error) {
	for len(c.rest) == 0 {
		reply, err := c.stream.Recv()
		if err != nil {
			return 0, err
		}
		c.rest = reply.GetData()
	}
	n := copy(b, c.rest)
	c.rest = c.rest[n:]
	return n, nil
}

func (c *remoteContent) Close() error {
	c.cancel()
	return nil
}

// Serve streams this node's content to another node. An empty stream means that there is no
// content.
func (f *Finder) Serve(r *peerpb.ContentRequest, stream peerpb.Peer_ContentServer) error {
	found, err := f.findLocal(stream.Context(), r)
	if err != nil {
		return status.Error(codes.FailedPrecondition, err.Error())
	}
	if found == nil {
		return nil
	}
	defer func() { _ = found.Body.Close() }()
	head := &peerpb.ContentReply{
		Name: strings.ToValidUTF8(found.Name, "?"), ContentType: strings.ToValidUTF8(found.Type, "?"), Size: found.Size, Parts: int32(found.Parts), From: found.From,
	}
	if err := stream.Send(head); err != nil {
		return err
	}
	for {
		piece := make([]byte, contentPiece)
		n, err := found.Body.Read(piece)
		if n > 0 {
			if err := stream.Send(&peerpb.ContentReply{Data: piece[:n]}); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return status.Error(codes.DataLoss, err.Error())
		}
	}
}
