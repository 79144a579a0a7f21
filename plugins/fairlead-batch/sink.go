package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/internal/queue/batchstore"
	"github.com/fairlead-io/fairlead/plugins/fairlead-batch/internal/layout"
	"github.com/fairlead-io/fairlead/sdk"
)

// maxNameBytes limits a group's value and a zip entry's name.
const maxNameBytes = 1024

type sink struct {
	*sharedStore
	settings batchconfig.Settings
	policy   *batchstore.Policy
}

var (
	_ sdk.Prober            = (*sink)(nil)
	_ sdk.ConnectionChecker = (*sink)(nil)
)

func (all *stores) openSink(_ context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
	policy, err := p.policy()
	if err != nil {
		return nil, err
	}
	return &sink{all.acquire(cmp.Or(p.Store, env.Endpoint)), batchconfig.Settings(p), policy}, nil
}

func (s *sink) Send(ctx context.Context, m *sdk.Message) error {
	member, err := s.describe(m)
	if err != nil {
		return sdk.Permanent(err)
	}
	body, err := m.Body().Open()
	if err != nil {
		return err
	}
	defer body.Close()
	member.Content = s.store.Upload(ctx, s.policy.MaxBytes)
	if member.Envelope, err = layout.Convert(member.Content, body, m.Body().Format(), s.settings); err != nil {
		member.Content.Discard()
		if failed := member.Content.Err(); failed != nil {
			return s.classify(failed)
		} else if _, unreadable := errors.AsType[*fs.PathError](err); unreadable {
			return err
		}
		return sdk.Permanent(fmt.Errorf("the message does not fit a batch in %s format: %w", s.settings.Format, err))
	}
	batch, err := s.store.Add(ctx, member, s.policy)
	if err != nil {
		return s.classify(err)
	}
	m.ReportWritten(batchconfig.WrittenPrefix + batch)
	return nil
}

func (s *sink) describe(m *sdk.Message) (batchstore.Member, error) {
	by := s.settings.GroupBy
	member := batchstore.Member{ID: m.DeliveryID(), Group: m.Context[by]}
	if s.settings.Format == layout.Zip {
		name := cmp.Or(itemcontext.FileName(m.Context, m.Body().Name), m.ID)
		member.Name = strings.ToValidUTF8(itemcontext.PathElement(name), "_")
	}
	switch {
	case len(m.Parts) > 1:
		return member, fmt.Errorf("the message has %d parts, and a batch takes one; split it at its receive location", len(m.Parts))
	case by != "" && member.Group == "":
		return member, fmt.Errorf("the message has no value for %s, which group_by needs; set the property in a step", by)
	case len(member.Group) > maxNameBytes:
		return member, fmt.Errorf("the value of %s has %d bytes; the limit for group_by is %d", by, len(member.Group), maxNameBytes)
	case len(member.Name) > maxNameBytes:
		return member, fmt.Errorf("the file name has %d bytes; the limit is %d", len(member.Name), maxNameBytes)
	}
	return member, nil
}

// classify marks an error of the store.
func (s *sink) classify(err error) error {
	switch {
	case errors.Is(err, batchstore.ErrTooLarge):
		return sdk.Permanent(fmt.Errorf("%w (%d); raise the limit or split the message", err, s.policy.MaxBytes))
	case errors.Is(err, batchstore.ErrIndeterminate):
		return sdk.Unanswered(err)
	}
	return sdk.Unreached(err)
}

func (s *sink) Probe(ctx context.Context, m *sdk.Message) (sdk.Arrival, error) {
	switch batch, certain, err := s.store.Find(ctx, m.DeliveryID()); {
	case err != nil:
		return sdk.Unknown, sdk.Unreached(err)
	case batch != "":
		m.ReportWritten(batchconfig.WrittenPrefix + batch)
		return sdk.Arrived, nil
	case certain:
		return sdk.Absent, nil
	}
	return sdk.Unknown, nil
}

func (s *sink) CheckConnection(ctx context.Context) error { return sdk.Unreached(s.store.Check(ctx)) }
