package content

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

var _ api.Replacer = (*Finder)(nil)

// ReplaceMessage implements api.Replacer.
func (f *Finder) ReplaceMessage(ctx context.Context, id string, r apitypes.ReplaceRequest) (*apitypes.ReplaceReply, error) {
	m, err := f.messageToReplace(ctx, id)
	if err != nil {
		return nil, err
	}
	if len(r.Content) == 0 {
		return nil, api.BadRequest("the corrected content is empty; to send nothing, discard the message")
	}
	if r.Part < 0 || r.Part > maxParts {
		return nil, api.BadRequest("invalid part %d: must be a number, starting at 0", r.Part)
	}
	request := &peerpb.ReplaceRequest{
		Message: f.cfg.NewID(), Part: int32(r.Part), DryRun: r.DryRun,
		By: cmp.Or(api.Caller(ctx), "an operator") + " on " + f.cfg.Node,
	}
	reply, err := f.replaceOnOwner(ctx, m, request, r.Content)
	if reply.GetUnconfirmed() != "" {
		err = errors.New(reply.GetUnconfirmed())
	}
	if err != nil {
		return nil, api.Unavailable("no result from %s for message %s: %v; it is safe to try again", m.Node, m.ID, err)
	}
	if reply.GetRefusal() != "" {
		return nil, api.Conflict("cannot replace message %s: %s", m.ID, reply.GetRefusal())
	}
	result := &apitypes.ReplaceReply{
		Original: m.ID, OriginalSHA256: hex.EncodeToString(reply.GetOriginalSha256()), SHA256: hex.EncodeToString(reply.GetSha256()),
		Ports: reply.GetPorts(), SkippedPorts: reply.GetSkippedPorts(), SkippedParts: reply.GetSkippedParts(), FailingParts: reply.GetFailingParts(),
		Warnings: reply.GetWarnings(),
	}
	if !r.DryRun {
		result.ID = request.GetMessage()
		step := tracking.Entry{Message: m.ID, Location: m.Location, Key: m.Key, Kind: tracking.Discarded, Node: f.cfg.Node, Text: "corrected by " + request.GetBy()}
		step.Actor = api.Caller(ctx)
		f.cfg.Copies.Note(step)
	}
	result.Summary = summarize(result)
	return result, nil
}

func summarize(r *apitypes.ReplaceReply) string {
	text := fmt.Sprintf("Message %s was replaced by message %s, which is queued for ", r.Original, r.ID)
	if r.ID == "" {
		text = "The corrected content would be sent to "
	}
	text += strings.Join(r.Ports, ", ") + "."
	if len(r.SkippedPorts) > 0 {
		text += " Ports that keep the original: " + strings.Join(r.SkippedPorts, ", ") + "."
	}
	if r.SkippedParts > 0 {
		text += fmt.Sprintf(" Finished parts that are not sent again: %d.", r.SkippedParts)
	}
	if r.FailingParts > 0 {
		text += fmt.Sprintf(" Parts that still fail: %d.", r.FailingParts)
	}
	return text
}

// CheckReplace implements api.Replacer.
func (f *Finder) CheckReplace(ctx context.Context, id string) (refusal string, _ error) {
	m, err := f.messageToReplace(ctx, id)
	if err != nil {
		return "", err
	}
	if m.State == api.MessageSuspended && m.ReasonCode == reasons.Unreadable {
		return "its location could not read it; fix the cause and resume it, or discard it", nil
	}
	reply, err := f.replaceOnOwner(ctx, m, &peerpb.ReplaceRequest{CheckOnly: true}, nil)
	return reply.GetRefusal(), err
}

// messageToReplace returns a message if the caller has the right to replace it.
func (f *Finder) messageToReplace(ctx context.Context, id string) (*api.Message, error) {
	m, err := f.cfg.View.Message(ctx, id)
	if err != nil {
		return nil, err
	}
	if err := api.Require(ctx, appname.Deploy, appname.Of(m.Location)); err != nil {
		return nil, err
	}
	return m, api.Authorize(ctx, f.targetOf(m.Location))
}

func (f *Finder) whyNotReplaceable(m *api.Message) string {
	switch parent, _ := pipeline.ParentOf(m.ID, m.Context); {
	case parent != "":
		return "it is a part; correct it within the content of its item, and replace message " + parent
	case m.ReplacedBy != "":
		return "it was already replaced by message " + m.ReplacedBy
	case m.State != api.MessageSuspended:
		return "it is " + m.State + ", and only a suspended message can be replaced"
	case m.Former:
		return "no deployed location reads its source; deploy it again, or discard the message"
	case m.Node != f.cfg.Node && !f.isAlive(m.Node):
		return "no node is running its location; try again when one is"
	}
	return ""
}

// replaceOnOwner completes a request, and passes it to the node that runs the message's location.
func (f *Finder) replaceOnOwner(ctx context.Context, m *api.Message, r *peerpb.ReplaceRequest, content []byte) (*peerpb.ReplaceReply, error) {
	if why := f.whyNotReplaceable(m); why != "" {
		return &peerpb.ReplaceReply{Refusal: why}, nil
	}
	r.Original = m.ID
	r.Location = m.Location
	r.Key = m.Key
	r.Size = int64(len(content))
	if m.Node == f.cfg.Node {
		return f.replaceHere(ctx, r, content), nil
	}
	conn, err := f.cfg.Dial(m.Node)
	if err != nil {
		return nil, err
	}
	stream, err := peerpb.NewCorrectionsClient(conn).Replace(ctx)
	if err != nil {
		return nil, err
	}
	err = stream.Send(r)
	for piece := range slices.Chunk(content, contentPiece) {
		if err != nil {
			break // CloseAndRecv returns the cause
		}
		err = stream.Send(&peerpb.ReplaceRequest{Data: piece})
	}
	return stream.CloseAndRecv()
}

// ServeReplace handles another node's request to replace a message.
func (f *Finder) ServeReplace(stream peerpb.Corrections_ReplaceServer) error {
	r, err := stream.Recv()
	if err != nil {
		return err
	}
	if r.GetSize() > apitypes.MaxReplacement {
		return fmt.Errorf("the content exceeds %d bytes", apitypes.MaxReplacement)
	}
	var content []byte
	for int64(len(content)) < r.GetSize() {
		piece, err := stream.Recv()
		if err != nil {
			return fmt.Errorf("receive the content: %w", err)
		}
		content = append(content, piece.GetData()...)
	}
	return stream.SendAndClose(f.replaceHere(stream.Context(), r, content))
}

func (f *Finder) replaceHere(ctx context.Context, r *peerpb.ReplaceRequest, content []byte) *peerpb.ReplaceReply {
	open := f.copyOpener(ctx, r.GetOriginal())
	done, err := f.cfg.Groups.Replace(ctx, exchange.Replacement{
		Location: r.GetLocation(), Key: r.GetKey(), Original: r.GetOriginal(), ID: r.GetMessage(),
		Content: content, Part: int(r.GetPart()), By: r.GetBy(), DryRun: r.GetDryRun(), CheckOnly: r.GetCheckOnly(),
		Archived: func() (*exchange.Message, error) { return readManifest(open) }, Open: open,
	})
	switch down := f.explainDownNodes(); {
	case errors.Is(err, errNoCopy) && down != "":
		return &peerpb.ReplaceReply{Refusal: down}
	case errors.Is(err, errNoCopy) && copiesSuspended(f.location(r.GetLocation())):
		return &peerpb.ReplaceReply{Refusal: "no running node has a copy of it; resume the message to store one; " + copiesLimit}
	case errors.Is(err, errNoCopy):
		return &peerpb.ReplaceReply{Refusal: "no running node has a copy of it; set keep: suspended on location " + r.GetLocation() + ", and resume the message to store one"}
	case errors.Is(err, exchange.ErrUnconfirmed):
		return &peerpb.ReplaceReply{Unconfirmed: err.Error()}
	case err != nil:
		return &peerpb.ReplaceReply{Refusal: withoutCredentials(err.Error())}
	}
	reply := &peerpb.ReplaceReply{
		OriginalSha256: done.OriginalSHA256, Sha256: done.SHA256, Ports: done.Ports, SkippedPorts: done.SkippedPorts,
		SkippedParts: int64(done.SkippedParts), FailingParts: int64(done.FailingParts), RanPortSteps: true,
	}
	for _, text := range done.Warnings {
		reply.Warnings = append(reply.Warnings, withoutCredentials(text))
	}
	return reply
}

// withoutCredentials masks a step's error, which may quote the message's properties.
func withoutCredentials(text string) string {
	return strings.ToValidUTF8(credential.Declared().Text(mask.Data(text)), "?")
}
