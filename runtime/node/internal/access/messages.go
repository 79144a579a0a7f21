package access

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// narrow restricts a search before it runs, so that its limit counts only the caller's messages.
func narrow(ctx context.Context, right appname.Right, filter *api.MessageFilter) error {
	own := api.ApplicationsWith(ctx, right)
	filter.Application = cmp.Or(filter.Application, strings.Join(own.Names, ","))
	for application := range strings.SplitSeq(filter.Application, ",") {
		if !own.Has(application) {
			return api.Require(ctx, right, application)
		}
	}
	return nil
}

// Messages implements api.Exchange.
func (f *Filter) Messages(ctx context.Context, filter api.MessageFilter) (*api.MessageList, error) {
	if err := narrow(ctx, appname.View, &filter); err != nil {
		return nil, err
	}
	list, err := f.source.Messages(ctx, filter)
	if err != nil {
		return nil, err
	}
	own := visible(ctx)
	for i := range list.Messages {
		hideForeignPorts(own, &list.Messages[i])
	}
	return list, nil
}

// Causes implements api.CauseLister.
func (f *Filter) Causes(ctx context.Context, filter api.MessageFilter) (*apitypes.CauseList, error) {
	if err := narrow(ctx, appname.View, &filter); err != nil {
		return nil, err
	}
	return f.source.Causes(ctx, filter)
}

// hideForeignPorts removes the state, errors and receipts of other applications' ports. A message may still
// be pending at one after its location has moved between applications.
func hideForeignPorts(own api.ApplicationSet, m *api.Message) {
	m.Waits = slices.DeleteFunc(m.Waits, func(w apitypes.Wait) bool { return !own.Owns(w.Port) })
	for i := range m.Ports {
		if !own.Owns(m.Ports[i].Port) {
			m.Ports[i].Receipts = nil
			m.Matched = slices.DeleteFunc(m.Matched, func(match apitypes.Match) bool { return match.Field == "answer" })
		}
	}
}

// ExportMessages implements api.MessageExporter.
func (f *Filter) ExportMessages(ctx context.Context, filter api.MessageFilter, emit func(*api.Message) error) error {
	if err := narrow(ctx, appname.View, &filter); err != nil {
		return err
	}
	return f.source.ExportMessages(ctx, filter, emit)
}

// ExportDeliveries implements api.DeliveryExporter.
func (f *Filter) ExportDeliveries(ctx context.Context, filter apitypes.DeliveryFilter, emit func(*apitypes.Delivery) error) error {
	messages := filter.Messages()
	if err := narrow(ctx, appname.View, &messages); err != nil {
		return err
	}
	filter.Application = messages.Application
	own := visible(ctx)
	return f.source.ExportDeliveries(ctx, filter, func(d *apitypes.Delivery) error {
		if d.Receipt != nil && !own.Owns(d.Port.Port) {
			d.Receipt = nil
		}
		return emit(d)
	})
}

// DeliveryCoverage implements api.DeliveryCoverageReporter.
func (f *Filter) DeliveryCoverage(ctx context.Context, filter apitypes.DeliveryFilter) (*apitypes.Coverage, error) {
	messages := filter.Messages()
	if err := narrow(ctx, appname.View, &messages); err != nil {
		return nil, err
	}
	filter.Application = messages.Application
	return f.source.DeliveryCoverage(ctx, filter)
}

// Coverage implements api.CoverageReporter.
func (f *Filter) Coverage(ctx context.Context, filter api.MessageFilter) (*apitypes.Coverage, error) {
	if err := narrow(ctx, appname.View, &filter); err != nil {
		return nil, err
	}
	return f.source.Coverage(ctx, filter)
}

// Message implements api.Exchange.
func (f *Filter) Message(ctx context.Context, id string) (*api.Message, error) {
	m, err := f.source.Message(ctx, id)
	if err != nil {
		return nil, err
	}
	own := visible(ctx)
	if !own.Owns(m.Location) {
		return nil, api.NotFound("message %s not found in your applications", id)
	}
	hideForeignPorts(own, m)
	return m, nil
}

// CheckCopy implements api.CopyChecker. The source checks the right to operate.
func (f *Filter) CheckCopy(ctx context.Context, id string) (*api.StoredCopy, error) {
	return f.source.CheckCopy(ctx, id)
}

// Content implements api.ContentStore. The source checks the right to operate with api.Authorize,
// as it does for every command on a message.
func (f *Filter) Content(ctx context.Context, id string, part int) (*api.Content, error) {
	m, err := f.Message(ctx, id)
	if err != nil {
		return nil, err
	}
	content, err := f.source.Content(ctx, id, part)
	if err != nil {
		return nil, err
	}
	return f.audited(ctx, content, m, fmt.Sprintf("part %d", part))
}

// Output implements api.OutputStore, with the same rights as Content.
func (f *Filter) Output(ctx context.Context, id string, s api.OutputSelector) (*api.Content, error) {
	m, err := f.Message(ctx, id)
	if err != nil {
		return nil, err
	}
	if !visible(ctx).Owns(s.Port) { // its location may have moved between applications
		return nil, api.NotFound("send port %s not found in your applications", s.Port)
	}
	content, err := f.source.Output(ctx, id, s)
	if err != nil {
		return nil, err
	}
	what := fmt.Sprintf("part %d as sent to port %s", s.Part, s.Port)
	if s.Response {
		what = "response of port " + s.Port
	}
	return f.audited(ctx, content, m, what)
}

// audited returns content once the read is recorded.
func (f *Filter) audited(ctx context.Context, content *api.Content, m *api.Message, what string) (*api.Content, error) {
	subject := &pb.Subject{Kind: "location", Name: m.Location, Message: m.ID}
	if err := f.audit.read(ctx, subject, fmt.Sprintf("location %s, message %s, %s", m.Location, m.ID, what)); err != nil {
		_ = content.Body.Close()
		return nil, err
	}
	return content, nil
}

// ResendMessage implements api.Resender.
func (f *Filter) ResendMessage(ctx context.Context, id string, r api.ResendRequest) (*api.ResendReply, error) {
	if err := f.checkPort(ctx, r.Port); err != nil {
		return nil, err
	}
	return f.source.ResendMessage(ctx, id, r)
}

// PreviewResend implements api.ResendPreviewer.
func (f *Filter) PreviewResend(ctx context.Context, r apitypes.ResendPreviewRequest) (*apitypes.ResendPreview, error) {
	if err := f.checkPort(ctx, r.Port); err != nil {
		return nil, err
	}
	if err := narrow(ctx, appname.Operate, &r.Filter); err != nil {
		return nil, err
	}
	return f.source.PreviewResend(ctx, r)
}

// ResumeMessages implements api.Exchange.
func (f *Filter) ResumeMessages(ctx context.Context, c api.MessageCommand) (*api.CommandReply, error) {
	if err := f.narrowCommand(ctx, &c); err != nil {
		return nil, err
	}
	return f.source.ResumeMessages(ctx, c)
}

// DiscardMessages implements api.Exchange.
func (f *Filter) DiscardMessages(ctx context.Context, c api.MessageCommand) (*api.CommandReply, error) {
	if err := f.narrowCommand(ctx, &c); err != nil {
		return nil, err
	}
	return f.source.DiscardMessages(ctx, c)
}

func (f *Filter) narrowCommand(ctx context.Context, c *api.MessageCommand) error {
	if err := f.checkPort(ctx, c.Port); err != nil || c.Filter == nil {
		return err
	}
	c.Filter = new(*c.Filter)
	return narrow(ctx, appname.Operate, c.Filter)
}

// checkPort also reports an unknown port, because the source would list all ports.
func (f *Filter) checkPort(ctx context.Context, port string) error {
	if port == "" || visible(ctx).All {
		return nil
	}
	if err := api.Require(ctx, appname.Operate, appname.Of(port)); err != nil {
		return err
	}
	_, err := f.source.Port(ctx, port)
	return err
}
