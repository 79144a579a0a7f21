package orders

import (
	"context"
	"errors"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// answersFor is nil if the sender of a request may give orders about a location of the host; empty:
// about the host.
func (o *Orders) answersFor(ctx context.Context, host, location string) error {
	if api.HolderIn(ctx) == nil {
		return nil
	}
	d, err := o.deployment()
	if err != nil {
		d = &config.Deployment{} // whose hosts are groups of their own
	}
	return api.AnswersFor(ctx, api.Part{Host: host, Group: d.GroupOf(host), Location: location})
}

func (o *Orders) answersForHost(ctx context.Context, host string) error {
	return o.answersFor(ctx, host, "")
}

// authorizePort returns an error unless the caller may use or control a send port of the host.
func (o *Orders) authorizePort(ctx context.Context, host, port string) error {
	err := o.answersForHost(ctx, host)
	var refusal *api.Problem
	if errors.As(err, &refusal) {
		refusal.Detail += ", which has send port " + port
	}
	return err
}

// answersForGroup is nil if the sender may give orders about all hosts that move together with the
// host.
func (o *Orders) answersForGroup(ctx context.Context, host string) error {
	if err := o.answersForHost(ctx, host); err != nil || api.HolderIn(ctx) == nil {
		return err
	}
	d, err := o.deployment()
	if err != nil {
		return err
	}
	for other := range d.Hosts {
		if d.GroupOf(other) != d.GroupOf(host) {
			continue
		}
		if err := o.answersForHost(ctx, other); err != nil {
			return err
		}
	}
	return nil
}
