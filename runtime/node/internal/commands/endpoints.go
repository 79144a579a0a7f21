package commands

import (
	"context"
	"time"

	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/internal/peererr"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/planning"
	"github.com/fairlead-io/fairlead/runtime/transport/peerpb"
)

// SetLocation implements api.Exchange.
func (rn *Runner) SetLocation(ctx context.Context, name, command string) (*api.LocationStatus, error) {
	l, err := rn.cfg.View.Location(ctx, name)
	if err != nil {
		return nil, err
	}
	if err := rn.authorize(ctx, l.Host, name); err != nil {
		return nil, err
	}
	switch command {
	case api.LocationPoll:
		if err := rn.poll(ctx, l); err != nil {
			return nil, err
		}
		if err := rn.cfg.Peers.NoteAbout(ctx, ledger.NotePoll, &pb.Subject{Kind: "location", Name: name}, name+", by an operator"); err != nil {
			rn.cfg.Log.Warn("cannot record the poll in the event log", "location", name, "by", api.Caller(ctx), "error", err)
		}
		return rn.cfg.View.Location(ctx, name)
	case api.LocationAsNew, api.LocationAsDelivered:
		err = rn.releaseLocation(ctx, &pb.ReleaseLocation{Location: name, Delivered: command == api.LocationAsDelivered})
	default:
		err = rn.setEndpoint(ctx, name, true, command == api.LocationStop)
	}
	if err != nil {
		return nil, err
	}
	off := rn.isDisabled(name)
	l, err = rn.awaitLocation(ctx, name, command == api.LocationStop || off)
	if err == nil && off && command == api.LocationStart {
		l.LastError = disabledRemedy
	}
	return l, err
}

const disabledRemedy = "the deployment sets enabled: false; deploy it with enabled: true"

// isDisabled reports whether the deployment disables a location, which no command overrides.
func (rn *Runner) isDisabled(location string) bool {
	d, err := rn.deployment()
	return err == nil && !d.ReceiveLocations[location].Enabled
}

// locationWait is how long to wait for a location's handler to apply a command. After that, the
// location's state shows its progress.
const locationWait = 2 * time.Second

func (rn *Runner) awaitLocation(ctx context.Context, name string, stopped bool) (l *api.LocationStatus, err error) {
	within, cancel := context.WithTimeout(ctx, locationWait)
	defer cancel()
	_ = until(within, func() bool {
		l, err = rn.cfg.View.Location(ctx, name)
		return err != nil || (l.State == "stopped") == stopped
	})
	return l, err
}

// SetPort implements api.Exchange.
func (rn *Runner) SetPort(ctx context.Context, name, command string) (*api.PortStatus, error) {
	p, err := rn.cfg.View.Port(ctx, name)
	if err != nil {
		return nil, err
	}
	if err := rn.authorizePort(ctx, p.Host, name); err != nil {
		return nil, err
	}
	if command == api.PortAcknowledge {
		err = rn.acknowledge(ctx, name)
	} else {
		err = rn.setPort(ctx, name, command == api.PortStop)
	}
	if err != nil {
		return nil, err
	}
	return rn.cfg.View.Port(ctx, name)
}

// setPort stops or starts a port, together with the port that sends its batches.
func (rn *Runner) setPort(ctx context.Context, name string, stopped bool) error {
	if d, err := rn.deployment(); err == nil && d.SendPorts[name].Batch.Store != "" {
		if err := rn.setEndpoint(ctx, name+batchconfig.SenderSuffix, false, stopped); err != nil {
			return err
		}
	}
	return rn.setEndpoint(ctx, name, false, stopped)
}

// acknowledge clears a port's alerts about notices and other past events, and returns when this node has applied that.
func (rn *Runner) acknowledge(ctx context.Context, port string) error {
	note := &pb.Note{Kind: ledger.NoteAcknowledged, Text: port}
	if err := rn.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_Note{Note: note}}); err != nil {
		return api.Unavailable("cannot acknowledge the notices of port %s: %v", port, err)
	}
	_, err := rn.Acknowledge(ctx, apitypes.AcknowledgeRequest{Kind: "port", Name: port})
	return err
}

// setEndpoint stops or starts an endpoint, and returns when this node has applied that.
func (rn *Runner) setEndpoint(ctx context.Context, name string, receive, stopped bool) error {
	err := rn.commit(ctx, &pb.Command{Kind: &pb.Command_SetEndpoint{SetEndpoint: &pb.SetEndpoint{Name: name, Receive: receive, Stopped: stopped}}})
	if err != nil {
		return err
	}
	err = rn.cfg.Peers.Await(ctx, func() (known bool) {
		rn.cfg.Ledger.View(func(s *pb.State) { known = planning.EndpointStopped(s, name, receive) == stopped })
		return known
	})
	if err != nil {
		return api.Unavailable("the command is committed, but this node has not applied it yet: %v", err)
	}
	return nil
}

// pollTimeout is the timeout for the request to the node that runs a location.
const pollTimeout = 5 * time.Second

// poll polls the location's source now, on whichever node runs it.
func (rn *Runner) poll(ctx context.Context, l *api.LocationStatus) error {
	switch {
	case l.Stopped:
		return api.Conflict("location %s was stopped by an operator; start it with `fairlead location start %s`", l.Name, l.Name)
	case l.State == "outside-window":
		return api.Conflict("location %s is outside its window (%s)", l.Name, l.Window)
	case rn.isDisabled(l.Name):
		return api.Conflict("location %s is disabled: %s", l.Name, disabledRemedy)
	case l.Node == "":
		return api.Conflict("location %s is not running on any node; see `fairlead host show %s`", l.Name, l.Host)
	case l.Node == rn.cfg.Node:
		if !rn.cfg.Groups.Poll(ctx, l.Name) {
			return api.Conflict("location %s has no running handler; see `fairlead host show %s`", l.Name, l.Host)
		}
		return nil
	}
	client, err := rn.cfg.Peers.Client(l.Node)
	if err != nil {
		return api.Unavailable("node %s, which runs %s: %v", l.Node, l.Name, err)
	}
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	reply, err := client.Poll(ctx, &peerpb.PollRequest{Location: l.Name})
	switch {
	case err != nil:
		return api.Unavailable("node %s, which runs %s, %s: %v", l.Node, l.Name, peererr.Verb(err), err)
	case !reply.GetAsked():
		return api.Conflict("location %s has no running handler on %s; see `fairlead host show %s`", l.Name, l.Node, l.Host)
	}
	return nil
}
