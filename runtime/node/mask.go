package node

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/contract/mask"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/outcome"
)

// An item's key may contain a secret, such as the directory of its source. The ledger has to store
// the key unchanged, so it is masked here, where messages leave the node. Every member knows the
// values, because its readiness check resolves the references of all clustered hosts.

// Messages implements api.Exchange.
func (b *backend) Messages(ctx context.Context, f api.MessageFilter) (*api.MessageList, error) {
	list, err := b.View.Messages(ctx, f)
	if err != nil {
		return nil, err
	}
	messages := make([]*api.Message, len(list.Messages))
	for i := range list.Messages {
		messages[i] = &list.Messages[i]
	}
	b.prepareForDisplay(ctx, messages...)
	return list, nil
}

// Causes implements api.CauseLister.
func (b *backend) Causes(ctx context.Context, f api.MessageFilter) (*apitypes.CauseList, error) {
	list, err := b.View.Causes(ctx, f)
	if err != nil {
		return nil, err
	}
	for i := range list.Causes {
		maskCause(&list.Causes[i])
	}
	return list, nil
}

// Message implements api.Exchange.
func (b *backend) Message(ctx context.Context, id string) (*api.Message, error) {
	m, err := b.View.Message(ctx, id)
	if err != nil {
		return nil, err
	}
	b.AddJourney(ctx, m)
	b.prepareForDisplay(ctx, m)
	m.WhyUnknown = outcome.WhyUnknown(m) // from the masked details
	return m, nil
}

// ExportMessages implements api.MessageExporter.
func (b *backend) ExportMessages(ctx context.Context, f api.MessageFilter, emit func(*api.Message) error) error {
	return b.View.ExportMessages(ctx, f, func(m *api.Message) error {
		maskKey(m)
		return emit(m)
	})
}

// ExportDeliveries implements api.DeliveryExporter.
func (b *backend) ExportDeliveries(ctx context.Context, f apitypes.DeliveryFilter, emit func(*apitypes.Delivery) error) error {
	return b.View.ExportDeliveries(ctx, f, func(d *apitypes.Delivery) error {
		maskKey(d.Message)
		maskPort(&d.Port)
		return emit(d)
	})
}

// prepareForDisplay adds the waits before it masks, because they are looked up by the real key.
func (b *backend) prepareForDisplay(ctx context.Context, messages ...*api.Message) {
	b.AddWaits(ctx, messages...)
	for _, m := range messages {
		maskKey(m)
	}
}

func maskKey(m *api.Message) {
	m.Key, m.Name, m.Where, m.Reason = mask.Data(m.Key), mask.Data(m.Name), mask.Data(m.Where), mask.Data(m.Reason)

	// The text may be from an earlier version, or from before a name was declared.
	hide := credential.Declared().Text
	m.Key, m.Name, m.Where, m.Reason = hide(m.Key), hide(m.Name), hide(m.Where), hide(m.Reason)
	for i := range m.Attempts {
		m.Attempts[i].Error = hide(m.Attempts[i].Error)
	}
	for i := range m.Waits {
		m.Waits[i].Reason = hide(mask.Data(m.Waits[i].Reason))
	}
	for i := range m.Ports {
		maskPort(&m.Ports[i])
	}
	for _, steps := range [][]api.Step{m.History, m.Journey} {
		for i := range steps {
			step := &steps[i]
			step.Text, step.Written = hide(step.Text), hide(step.Written)
		}
	}
}

func maskCause(c *apitypes.Cause) {
	hide := func(text string) string { return credential.Declared().Text(mask.Data(text)) }
	c.Reason = hide(c.Reason)
	for i := range c.Reasons {
		c.Reasons[i].Reason = hide(c.Reasons[i].Reason)
	}
}

func maskPort(p *apitypes.PortOutcome) {
	hide := func(text string) string { return credential.Declared().Text(mask.Data(text)) }
	p.Detail = hide(p.Detail)
	for i := range p.Receipts {
		r := &p.Receipts[i]
		r.Address = hide(r.Address)
		r.Name = hide(r.Name)
		r.Answer = hide(r.Answer)
	}
}
