package content

import (
	"cmp"
	"context"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/tracking"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// CheckCopy implements api.CopyChecker. It never contacts the message's source.
func (f *Finder) CheckCopy(ctx context.Context, id string) (*api.StoredCopy, error) {
	m, err := f.cfg.View.Message(ctx, id)
	if err != nil {
		return nil, err
	}
	if err := api.Authorize(ctx, f.targetOf(m.Location)); err != nil {
		return nil, err
	}
	result := &api.StoredCopy{}
	result.Found, err = f.hasCopy(ctx, &peerpb.ContentRequest{Message: m.ID, Record: cmp.Or(m.Record, m.Location), Key: m.Key})
	if err != nil {
		return nil, err
	}
	if !result.Found {
		result.WhyMissing = f.explainMissing(ctx, m)
	}
	if _, refusal := f.checkResend(ctx, m, ""); refusal != nil {
		result.ResendRefusal = strings.TrimPrefix(refusal.Error(), "cannot resend message "+m.ID+": ")
		return result, nil
	}
	complete, err := f.hasCopy(ctx, &peerpb.ContentRequest{Message: m.ID, Part: tracking.ManifestPart})
	if err != nil {
		return nil, err
	}
	if !complete {
		result.ResendRefusal = f.explainNoCopy(ctx, m)
	}
	return result, nil
}

func (f *Finder) hasCopy(ctx context.Context, r *peerpb.ContentRequest) (bool, error) {
	found, err := f.copyOf(ctx, r)
	if found == nil {
		return false, cmp.Or(err, ctx.Err())
	}
	_ = found.Body.Close()
	return true, nil
}
