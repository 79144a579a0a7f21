package content

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"hash"
	"io"
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/internal/outputs"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

var _ api.OutputStore = (*Finder)(nil)

var errNotAsSent = errors.New("the copy does not have the SHA-256 of its receipt")

// Output implements api.OutputStore.
func (f *Finder) Output(ctx context.Context, id string, s api.OutputSelector) (*api.Content, error) {
	m, err := f.cfg.View.Message(ctx, id)
	if err != nil {
		return nil, err
	}
	if err := api.Authorize(ctx, f.targetOf(m.Location)); err != nil {
		return nil, err
	}
	receipt, err := receiptOf(m, s)
	if err != nil {
		return nil, err
	}
	sums := receipt.Parts
	what := "output for"
	if s.Response {
		if receipt.Response == nil {
			advice := "name a discard port in this port's response_to"
			if f.location(m.Location).Track != config.TrackContent {
				advice = "set track: content on the location, and " + advice
			}
			return nil, api.NotFound("message %s has no response from port %s; a response is recorded only if it goes to another port or to the sender; "+
				"to keep later ones, %s", m.ID, s.Port, advice)
		}
		sums = []apitypes.Checksum{*receipt.Response}
		what = "response from"
	}
	switch {
	case len(sums) == 0:
		return nil, api.NotFound("the receipt of message %s at port %s does not describe its content", m.ID, s.Port)
	case s.Part >= len(sums):
		return nil, api.NotFound("the %s port %s has no part %d; it has %d, numbered from 0", what, s.Port, s.Part, len(sums))
	}
	found, err := f.outputWith(ctx, m, sums[s.Part])
	if err != nil {
		return nil, api.NotFound("message %s: %v", m.ID, err)
	}
	if found == nil {
		return nil, api.NotFound("the %s port %s is not available: %s", what, s.Port, f.explainNoOutput(ctx, m, s, receipt.At))
	}
	found.Parts = len(sums)
	found.Name = cmp.Or(receipt.Name, m.Name, m.Key)
	if s.Response {
		found.Name = "response"
	}
	return found, nil
}

func receiptOf(m *api.Message, s api.OutputSelector) (*apitypes.DeliveryReceipt, error) {
	i := slices.IndexFunc(m.Ports, func(p apitypes.PortOutcome) bool { return p.HasName(s.Port) && len(p.Receipts) > 0 })
	if i < 0 {
		return nil, api.NotFound("message %s has no receipt from port %s; `fairlead message show` lists its ports, and their refusals and errors", m.ID, s.Port)
	}
	receipts := m.Ports[i].Receipts
	if s.Receipt > len(receipts) {
		return nil, api.NotFound("message %s has no receipt %d from port %s; it has %d", m.ID, s.Receipt, s.Port, len(receipts))
	}
	return &receipts[cmp.Or(s.Receipt, len(receipts))-1], nil
}

// outputWith returns a copy of the content that a receipt describes, or nil.
func (f *Finder) outputWith(ctx context.Context, m *api.Message, sum apitypes.Checksum) (*api.Content, error) {
	var copies []*peerpb.ContentRequest
	if part := slices.Index(m.Parts, sum); part >= 0 {
		copies = append(copies, &peerpb.ContentRequest{Message: m.ID, Part: int32(part)})
	}
	masked := outputs.Key(m.ID, sum.SHA256, true)
	copies = append(copies, &peerpb.ContentRequest{Message: masked}, &peerpb.ContentRequest{Message: outputs.Key(m.ID, sum.SHA256, false)})
	var failures error
	for _, request := range copies {
		found, err := f.copyOf(ctx, request)
		failures = cmp.Or(failures, err)
		switch {
		case found == nil:
		case request.GetMessage() == masked:
			found.Masked = true
			return found, nil
		case found.Size != sum.Size: // the item was edited and read again
			_ = found.Body.Close()
		default:
			found.Body = &verifiedBody{ReadCloser: found.Body, want: sum, hash: sha256.New()}
			return found, nil
		}
	}
	return nil, failures
}

func (f *Finder) explainNoOutput(ctx context.Context, m *api.Message, s api.OutputSelector, sent time.Time) string {
	if isErased(m) {
		return reasonErased
	}
	var d *config.Deployment
	f.cfg.Deployed.View(func(state *pb.State) { d = f.cfg.Deployed.Of(state) })
	why := "no copy was kept; to keep copies, set track: content on location " + m.Location
	if d != nil && d.ReceiveLocations[m.Location].Track == config.TrackContent {
		route := outputs.Route{Location: m.Location, Port: s.Port, Properties: m.Context}
		if unmaskable := route.WhyUnmaskable(d); unmaskable != "" && !s.Response {
			return "it is not stored, because " + unmaskable
		}
		node, report := f.reportFor(ctx, m)
		why = "it was not kept at the time, the originals left no room for it, or it was lost with a node's disk; " + describeReach("outputs", node, report.Outputs.Oldest)
		if hasExpired(&sent, report.Outputs) {
			why = explainExpired(node, report.Outputs)
		}
	}
	if down := f.explainDownNodes(); down != "" {
		why = down + "; otherwise " + why
	}
	return why
}

// verifiedBody withholds the last bytes of content that does not have its checksum.
type verifiedBody struct {
	io.ReadCloser

	want apitypes.Checksum
	hash hash.Hash
	read int64
}

func (v *verifiedBody) Read(b []byte) (int, error) {
	n, err := v.ReadCloser.Read(b)
	v.hash.Write(b[:n])
	v.read += int64(n)
	if v.read == v.want.Size && v.want.SHA256 != "" && hex.EncodeToString(v.hash.Sum(nil)) != v.want.SHA256 {
		return 0, errNotAsSent
	}
	return n, err
}
