package orders

import (
	"context"
	"errors"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/planning"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// SetLocation implements api.Exchange.
func (o *Orders) SetLocation(ctx context.Context, name, order string) (*api.LocationStatus, error) {
	l, err := o.cfg.View.Location(ctx, name)
	if err != nil {
		return nil, err
	}
	if err := o.answersFor(ctx, l.Host, name); err != nil {
		return nil, err
	}
	switch order {
	case api.LocationPoll:
		if err := o.poll(ctx, l); err != nil {
			return nil, err
		}
		if err := o.cfg.Peers.Note(ctx, ledger.NotePoll, name+", by order"); err != nil {
			o.cfg.Log.Warn("a poll is not recorded", "location", name, "by", api.Caller(ctx), "error", err)
		}
		return o.cfg.View.Location(ctx, name)
	case api.LocationAsNew, api.LocationAsDelivered:
		err = o.releaseLocation(ctx, name, order)
	default:
		err = o.setEndpoint(ctx, name, true, order == api.LocationStop)
	}
	if err != nil {
		return nil, err
	}
	off := o.isOff(name)
	l, err = o.awaitLocation(ctx, name, order == api.LocationStop || off)
	if err == nil && off && order == api.LocationStart {
		l.LastError = offRemedy
	}
	return l, err
}

const offRemedy = "the deployment says enabled: false; deploy it with enabled: true"

// isOff reports whether the deployment keeps a location from running, whatever the orders are.
func (o *Orders) isOff(location string) bool {
	d, err := o.deployment()
	return err == nil && !d.ReceiveLocations[location].Enabled
}

// obeyedWithin bounds the wait until a location's handler has carried out an order. After
// that, the location's state says what the handler does.
const obeyedWithin = 2 * time.Second

func (o *Orders) awaitLocation(ctx context.Context, name string, stopped bool) (l *api.LocationStatus, err error) {
	within, cancel := context.WithTimeout(ctx, obeyedWithin)
	defer cancel()
	_ = until(within, func() bool {
		l, err = o.cfg.View.Location(ctx, name)
		return err != nil || (l.State == "stopped") == stopped
	})
	return l, err
}

// releaseLocation carries out the orders that end the hold on a location since a backup was
// restored.
func (o *Orders) releaseLocation(ctx context.Context, name, order string) error {
	c := &pb.ReleaseLocation{Location: name, Delivered: order == api.LocationAsDelivered}
	err := o.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_ReleaseLocation{ReleaseLocation: c}})
	switch {
	case errors.Is(err, ledger.ErrUnknown):
		return api.Conflict("location %s is not held", name)
	case err != nil:
		return api.Unavailable("not released: %v", err)
	}
	return nil
}

// SetPort implements api.Exchange.
func (o *Orders) SetPort(ctx context.Context, name, order string) (*api.PortStatus, error) {
	p, err := o.cfg.View.Port(ctx, name)
	if err != nil {
		return nil, err
	}
	if err := o.authorizePort(ctx, p.Host, name); err != nil {
		return nil, err
	}
	if order == api.PortAcknowledge {
		err = o.acknowledge(ctx, name)
	} else {
		err = o.setEndpoint(ctx, name, false, order == api.PortStop)
	}
	if err != nil {
		return nil, err
	}
	return o.cfg.View.Port(ctx, name)
}

// acknowledge clears a port's alerts about notices, and returns when this node has applied that.
func (o *Orders) acknowledge(ctx context.Context, port string) error {
	if err := o.cfg.Peers.AwaitVersion(ctx, ledger.VersionOfProgress, "this command"); err != nil {
		return err
	}
	note := &pb.Note{Kind: ledger.NoteAcknowledged, Text: port}
	if err := o.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_Note{Note: note}}); err != nil {
		return api.Unavailable("the notices of port %s are not acknowledged: %v", port, err)
	}
	return nil
}

// setEndpoint stops or starts an endpoint, and returns when this node knows.
func (o *Orders) setEndpoint(ctx context.Context, name string, receive, stopped bool) error {
	if err := o.awaitOrders(ctx); err != nil {
		return err
	}
	err := o.commit(ctx, &pb.Command{Kind: &pb.Command_SetEndpoint{SetEndpoint: &pb.SetEndpoint{Name: name, Receive: receive, Stopped: stopped}}})
	if err != nil {
		return err
	}
	err = o.cfg.Peers.Await(ctx, func() (known bool) {
		o.cfg.Ledger.View(func(s *pb.State) { known = planning.EndpointStopped(s, name, receive) == stopped })
		return known
	})
	if err != nil {
		return api.Unavailable("the order is committed, but this node has not heard of it yet: %v", err)
	}
	return nil
}

// pollTimeout bounds the question to the node that runs a location.
const pollTimeout = 5 * time.Second

// poll has the location's source looked at now, wherever the location runs.
func (o *Orders) poll(ctx context.Context, l *api.LocationStatus) error {
	switch {
	case l.Stopped:
		return api.Conflict("location %s is stopped by order; `fairlead location start %s` ends that", l.Name, l.Name)
	case l.State == "outside-window":
		return api.Conflict("location %s is outside its window (%s)", l.Name, l.Window)
	case o.isOff(l.Name):
		return api.Conflict("location %s does not run: %s", l.Name, offRemedy)
	case l.Node == "":
		return api.Conflict("location %s runs on no node now; see `fairlead host show %s`", l.Name, l.Host)
	case l.Node == o.cfg.Node:
		if !o.cfg.Groups.Poll(ctx, l.Name) {
			return api.Conflict("location %s has no handler at the moment; see `fairlead host show %s`", l.Name, l.Host)
		}
		return nil
	}
	client, err := o.cfg.Peers.Client(l.Node)
	if err != nil {
		return api.Unavailable("node %s, which runs %s: %v", l.Node, l.Name, err)
	}
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	reply, err := client.Poll(ctx, &peerpb.PollRequest{Location: l.Name})
	switch {
	case err != nil:
		return api.Unavailable("node %s, which runs %s, did not answer: %v", l.Node, l.Name, err)
	case !reply.GetAsked():
		return api.Conflict("location %s has no handler on %s at the moment; see `fairlead host show %s`", l.Name, l.Node, l.Host)
	}
	return nil
}
