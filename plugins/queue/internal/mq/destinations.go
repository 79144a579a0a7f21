package mq

import (
	"context"
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/sdk"
)

// Destinations lets each message choose its topic, subject or routing key.
type Destinations struct {
	// Setting names the port's property that has the template.
	Setting  string
	Template sdk.Template
	// Patterns limit the results, because a sender controls the properties in them.
	Patterns []string
	// Check returns an error for a name that the protocol does not allow. It may be nil.
	Check func(name string) error
	// Topics means that each name is a target with its own connection. Otherwise the sink's one Sender
	// reads Message.Destination.
	Topics bool
}

func (d *Destinations) choose(m *sdk.Message) (string, error) {
	name, err := Value{Template: d.Template}.expand(m)
	if err != nil {
		return "", fmt.Errorf("%s: %w", d.Setting, err)
	}
	allowed := patterns(d.Patterns).match
	if d.Topics {
		allowed = patterns(d.Patterns).allow
	}
	if !allowed(name) {
		return "", fmt.Errorf("%s %.200q matches none of the port's destinations; add it there if messages may go to it", d.Setting, name)
	}
	if d.Check != nil {
		err = d.Check(name)
	}
	return name, err
}

// route is where one message goes.
type route struct {
	to Target
	// destination is the result of the port's template, and address the text for the history.
	destination, address string
}

// routeOf gives the same result on every attempt. Its errors are permanent.
func (s *Sink) routeOf(m *sdk.Message) (route, error) {
	if s.IsReply(m) {
		to, err := replyTarget(m, s.cfg.ReplyAddresses)
		return route{to: to, address: s.cfg.Broker + ", reply-to address " + to.Queue}, sdk.Permanent(err)
	}
	r := route{to: s.cfg.To, address: s.cfg.Address}
	d := s.cfg.Destinations
	if d == nil {
		return r, nil
	}
	name, err := d.choose(m)
	r.destination = name
	r.address = strings.Replace(r.address, d.Template.String(), name, 1)
	if d.Topics {
		r.to.Queue = name
	}
	return r, sdk.Permanent(err)
}

// ConnectFor connects to a message's target if necessary, and returns the target.
func (s *Sink) ConnectFor(ctx context.Context, m *sdk.Message) (Target, error) {
	r, err := s.routeOf(m)
	if err != nil {
		return Target{}, err
	}
	p, release := s.publisherFor(r.to)
	defer release()
	_, err = p.sender(ctx)
	return r.to, err
}

func (s *Sink) publisherFor(to Target) (_ *publisher, release func()) {
	if to == s.cfg.To {
		return s.out, func() {}
	}
	p := s.others.acquire(to)
	return p.publisher, func() { s.others.release(p) }
}

// choosesTopics reports whether the sink has no target of its own.
func (s *Sink) choosesTopics() bool { return s.cfg.Destinations != nil && s.cfg.Destinations.Topics }

// KnownTargets returns the sink's target, or the topics that its destinations name in full.
func (s *Sink) KnownTargets() (all []Target) {
	if !s.choosesTopics() {
		return []Target{s.cfg.To}
	}
	for _, pattern := range s.cfg.Destinations.Patterns {
		if !strings.Contains(pattern, "*") {
			all = append(all, Target{Queue: pattern, Topic: s.cfg.To.Topic})
		}
	}
	return all
}
