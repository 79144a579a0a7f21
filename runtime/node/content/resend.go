package content

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/internal/manifest"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/membership"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
	"github.com/fairlead-io/fairlead/runtime/view"
)

var errNoCopy = errors.New("no stored copy")

var _ api.Resender = (*Finder)(nil)

// ResendMessage implements api.Resender.
func (f *Finder) ResendMessage(ctx context.Context, id string, r api.ResendRequest) (*api.ResendReply, error) {
	m, err := f.cfg.View.Message(ctx, id)
	if err != nil {
		return nil, err
	}
	if err := api.Authorize(ctx, f.targetOf(m.Location)); err != nil {
		return nil, err
	}
	owner, err := f.checkResend(ctx, m, r.Port)
	if err != nil {
		return nil, err
	}
	request := &peerpb.ResendRequest{Original: m.ID, Message: f.cfg.NewID(), Location: m.Location, Port: r.Port, IfResends: r.IfResends}
	reply, err := f.resendOn(ctx, owner, request)
	switch {
	case err != nil:
		return nil, api.Unavailable("%s did not confirm the resend: %v; check for message %s before you try again", owner, err, request.GetMessage())
	case reply.GetNoContent():
		return nil, api.NotFound("cannot resend message %s: %s", m.ID, f.explainNoCopy(ctx, m))
	case reply.GetRefusal() != "":
		return nil, api.Conflict("cannot resend message %s: %s", m.ID, reply.GetRefusal())
	}
	text := view.CopyPrefix + request.GetMessage()
	if r.Port != "" {
		text += " to port " + r.Port
	}
	step := tracking.Entry{Message: m.ID, Location: m.Location, Key: m.Key, Kind: tracking.Resent, Node: f.cfg.Node, Text: text}
	step.Copy = request.GetMessage()
	step.Actor = api.Caller(ctx)
	f.cfg.Copies.Note(step)
	result := &api.ResendReply{ID: request.GetMessage(), Original: m.ID, Summary: fmt.Sprintf("Message %s of location %s was resent %s", m.ID, m.Location, text)}
	subject := &pb.Subject{Kind: "location", Name: m.Location, Message: m.ID, Copy: result.ID}
	// The message is on its way, so an error here must not invite a retry.
	if err := f.cfg.Peers.NoteAbout(context.WithoutCancel(ctx), ledger.NoteResent, subject, result.Summary); err != nil {
		result.Summary += ", but the event could not be recorded: " + err.Error()
	}
	if r.IfResends == nil {
		result.Warning = f.warnIfSuperseded(ctx, m)
	}
	return result, nil
}

// checkResend returns the node that runs the message's location, or the reason why the message
// cannot be resent to the port.
func (f *Finder) checkResend(ctx context.Context, m *api.Message, port string) (owner string, err error) {
	var d *config.Deployment
	f.cfg.Deployed.View(func(s *pb.State) {
		if d = f.cfg.Deployed.Of(s); d != nil {
			owner = s.GetGroups()[d.LocationGroup(m.Location)].GetOwner()
		}
	})
	if d == nil {
		return "", api.NotFound("nothing is deployed")
	}
	if p, ok := d.SendPorts[port]; ok {
		if err := api.Authorize(ctx, api.Target{Host: p.Host, Group: d.GroupOf(p.Host)}); err != nil {
			return "", err
		}
	} else if port != "" {
		return "", api.NotFound("no send port %q in the deployment; its ports are %s", port, strings.Join(slices.Sorted(maps.Keys(d.SendPorts)), ", "))
	}
	location, deployed := d.ReceiveLocations[m.Location]
	switch parent, _ := pipeline.ParentOf(m.ID, m.Context); {
	case parent != "":
		return "", api.Conflict("message %s is a part, and parts are not stored; resending its item, %s, sends all parts again", m.ID, parent)
	case isErased(m):
		return "", api.Conflict("cannot resend message %s: %s", m.ID, reasonErased)
	case m.ReplacedBy != "":
		return "", api.Conflict("message %s was replaced; resend its replacement, %s, instead", m.ID, m.ReplacedBy)
	case m.State == apitypes.MessageNotSent:
		return "", api.Conflict("message %s was only an attempt; its source or its sender delivers the item again", m.ID)
	case m.State == apitypes.MessageUnknown:
		return "", api.Conflict("the outcome of message %s is unknown; check the destination, and download it with `fairlead message content` if it is missing", m.ID)
	case m.State != api.MessageSettled && m.State != api.MessageDelivered && m.State != api.MessageDiscarded:
		return "", api.Conflict("message %s is %s; only a finished message can be resent, so resume it instead", m.ID, m.State)
	case m.State == api.MessageSettled && m.Settled == nil && len(m.Delivered) == 0: // the ledger does not track at-least-once messages
		return "", api.Conflict("message %s is not known to have been delivered, and may still be in flight; check its history", m.ID)
	case !deployed:
		return "", api.Conflict("location %s of message %s is no longer deployed; download the content with `fairlead message content` instead", m.Location, m.ID)
	case port != "" && appname.Of(port) != appname.Of(m.Location):
		return "", api.Conflict("port %s belongs to another application than message %s; choose a port of %s", port, m.ID, appname.Of(m.Location))
	case !d.Hosts[location.Host].Clustered:
		return m.Node, nil
	case owner == "":
		return "", api.Unavailable("no node is running location %s; try again when one is", m.Location)
	}
	return owner, nil
}

func (f *Finder) resendOn(ctx context.Context, node string, r *peerpb.ResendRequest) (*peerpb.ResendReply, error) {
	if node == f.cfg.Node {
		return f.ResendHere(ctx, r), nil
	}
	if !f.isAlive(node) {
		return &peerpb.ResendReply{Refusal: "its location ran on " + node + ", which is down; try again later"}, nil
	}
	conn, err := f.cfg.Dial(node)
	if err != nil {
		return &peerpb.ResendReply{Refusal: err.Error()}, nil //nolint:nilerr // certainly nothing was sent
	}
	return peerpb.NewMessageHistoryClient(conn).Resend(ctx, r)
}

func (f *Finder) isAlive(node string) bool {
	return slices.ContainsFunc(f.cfg.Members(), func(m membership.Member) bool { return m.Name == node && m.State == membership.Alive })
}

// explainNoCopy says why no reachable node has a complete copy of a message.
func (f *Finder) explainNoCopy(ctx context.Context, m *api.Message) string {
	if found, _ := f.copyOf(ctx, &peerpb.ContentRequest{Message: m.ID}); found != nil {
		_ = found.Body.Close()
		return "its copy is incomplete or was stored by an earlier version; download it with `fairlead message content` instead"
	}
	for _, step := range m.History {
		if step.Kind == tracking.Received && !f.isAlive(step.Node) {
			return "any copy of its content is on " + step.Node + ", which is down; try again if that node returns with its disk"
		}
	}
	return f.explainMissing(ctx, m)
}

// ResendHere resends a message at a location that this node runs. The copy may be on any node.
func (f *Finder) ResendHere(ctx context.Context, r *peerpb.ResendRequest) *peerpb.ResendReply {
	if err := f.storeCopy(ctx, r); err != nil {
		return &peerpb.ResendReply{Refusal: strings.ToValidUTF8(err.Error(), "?"), NoContent: errors.Is(err, errNoCopy)}
	}
	return &peerpb.ResendReply{}
}

func (f *Finder) storeCopy(ctx context.Context, r *peerpb.ResendRequest) error {
	open := f.copyOpener(ctx, r.GetOriginal())
	original, err := readManifest(open)
	if err != nil {
		return err
	}
	m, err := f.cfg.View.Message(ctx, r.GetOriginal())
	if err != nil {
		return err
	}
	return f.cfg.Groups.Resend(ctx, exchange.Resend{
		Location: r.GetLocation(), ID: r.GetMessage(), Port: r.GetPort(), Original: original, Open: open,
		VersionOf:   recordOf(m, f.deployedLocation(r.GetLocation())).String(),
		BeforeStore: func() error { return f.startResend(ctx, r) },
	})
}

// copyOpener returns a function that opens the parts of a message's copy on any node.
func (f *Finder) copyOpener(ctx context.Context, message string) func(part int) (io.ReadCloser, error) {
	return func(part int) (io.ReadCloser, error) {
		found, err := f.copyOf(ctx, &peerpb.ContentRequest{Message: message, Part: int32(part)})
		if found == nil {
			return nil, cmp.Or(err, errNoCopy)
		}
		return found.Body, nil
	}
}

// startResend checks a resend's condition, and records the resend before its copy exists, so that
// a repeated request finds it even after a crash.
func (f *Finder) startResend(ctx context.Context, r *peerpb.ResendRequest) error {
	id := r.GetOriginal()
	step := tracking.Entry{Message: id, Location: r.GetLocation(), Kind: tracking.ResendStarted, Node: f.cfg.Node, Text: view.CopyPrefix + r.GetMessage()}
	step.Copy = r.GetMessage()
	if r.IfResends == nil {
		f.cfg.Copies.Note(step)
		return nil
	}
	if _, busy := f.resending.LoadOrStore(id, true); busy {
		return errors.New("another request is resending it")
	}
	defer f.resending.Delete(id)
	earlier, err := f.cfg.View.Resends(ctx, id)
	if err != nil {
		return err
	}
	if int64(len(earlier)) != r.GetIfResends() {
		return fmt.Errorf("its number of resends is %d instead of %d; another run may be in progress", len(earlier), r.GetIfResends())
	}
	return f.writeStep(ctx, step)
}

// writeStep adds a step to the history and reads it back, because Note buffers steps and may drop them.
func (f *Finder) writeStep(ctx context.Context, step tracking.Entry) error {
	f.cfg.Copies.Note(step)
	records, _, err := f.cfg.Copies.Query(ctx, tracking.Query{Message: step.Message})
	if err != nil {
		return err
	}
	isStep := func(e tracking.Entry) bool { return e.Text == step.Text }
	if len(records) == 0 || !slices.ContainsFunc(records[0].Steps, isStep) {
		return fmt.Errorf("%s cannot write its message history; check its disk", f.cfg.Node)
	}
	return nil
}

func readManifest(open func(part int) (io.ReadCloser, error)) (*exchange.Message, error) {
	body, err := open(tracking.ManifestPart)
	if err != nil {
		return nil, err
	}
	defer func() { _ = body.Close() }()
	var m *exchange.Message
	data, err := io.ReadAll(io.LimitReader(body, manifest.MaxBytes+1))
	switch {
	case err == nil && len(data) > manifest.MaxBytes:
		err = fmt.Errorf("they exceed %d bytes", manifest.MaxBytes)
	case err == nil:
		m, _, err = manifest.Decode(data)
	}
	if err == nil && len(m.GetParts()) == 0 { // it was erased
		return nil, errNoCopy
	}
	if err != nil {
		return nil, fmt.Errorf("read its stored properties: %w", err)
	}
	return m, nil
}

// findManifest returns this node's copy of a message's manifest, decrypted, or nil.
func (f *Finder) findManifest(message string) (*api.Content, error) {
	body, size, err := f.cfg.Copies.OpenContent(message, tracking.ManifestPart)
	if errors.Is(err, tracking.ErrNoContent) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	defer func() { _ = body.Close() }()
	if size > manifest.MaxBytes {
		return nil, fmt.Errorf("its stored properties exceed %d bytes", manifest.MaxBytes)
	}
	data, err := io.ReadAll(body)
	if err == nil && f.cfg.Identity != nil {
		data, err = f.cfg.Identity.Decrypt(data)
	}
	if err != nil {
		return nil, fmt.Errorf("read its stored properties on %s: %w; download it with `fairlead message content` instead", f.cfg.Node, err)
	}
	return &api.Content{Size: int64(len(data)), Body: io.NopCloser(bytes.NewReader(data))}, nil
}
