package main

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/fairlead-io/fairlead/internal/lib/cms"
	"github.com/fairlead-io/fairlead/plugins/http/client"
	"github.com/fairlead-io/fairlead/plugins/internal/httpserver"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/netconf"
)

const (
	startPatience = 5 * time.Second
	// maxUnpacking limits the processor time and memory that unverified messages can take.
	maxUnpacking = 8
)

// source is a receive location.
type source struct {
	*httpserver.Location
	props        receiveProperties
	identities   []cms.Identity
	partners     map[string]*partner
	certificates inventory
	unpacking    *semaphore.Weighted
	alerts       *alerts
	store        *mdnStore
	successor    atomic.Pointer[source] // nil until a deployment replaces the source
}

// partner is a partner that may send.
type partner struct {
	sendingPartner
	trusted []*x509.Certificate
	// unusable is the reason why its certificates cannot be read. That must not stop other partners.
	unusable error
	poster   *poster // nil without mdn_url
}

func newReceiver() sdk.Receiver {
	ports := &httpserver.Ports{StartPatience: startPatience, DefaultPath: "/*", Refuse: func(w http.ResponseWriter, _ *http.Request, status int) {
		writeStatus(w, status, "No AS2 location accepts messages at this path now.")
	}}
	return sdk.Pushed(func(ctx context.Context, p receiveProperties, env sdk.Env) (sdk.PushedSource, error) {
		s, err := newSource(ctx, p, env)
		if err != nil {
			return nil, err
		}
		if err := s.Open(ctx, ports); err != nil {
			return nil, err
		}
		if previous, ok := sdk.Predecessor(ctx).(*source); ok {
			previous.successor.Store(s)
		}
		return s, nil
	}, sdk.Listens())
}

func newSource(ctx context.Context, p receiveProperties, env sdk.Env) (_ *source, err error) {
	s := &source{props: p, partners: map[string]*partner{}, unpacking: semaphore.NewWeighted(maxUnpacking), alerts: newAlerts(env.Log)}
	s.store = newMDNStore(env.SaveCheckpoint, s.alerts)
	if previous, ok := sdk.Predecessor(ctx).(*source); ok { // the two have one checkpoint
		s.store = previous.store
		s.alerts = previous.alerts
		s.alerts.clear(alertKey{Kind: refusedMessage}) // the stranger may be a partner now
	}
	s.Location = &httpserver.Location{Listen: p.Listen, Path: p.Path, MaxConnections: p.MaxConnections, Env: env, Serve: s.serve}
	if s.TLS, err = netconf.OpenServer(ctx, p.ServerTLS); err != nil {
		return nil, err
	}
	if s.identities, err = s.certificates.loadIdentities(p.Station); err != nil {
		return nil, err
	}
	for _, settings := range p.Partners {
		if s.partners[settings.ID], err = s.newPartner(ctx, settings); err != nil {
			return nil, err
		}
	}
	s.certificates.watch(ctx)
	watchArchive(ctx, p.ArchiveDirectory, env)
	sdk.Watch(ctx, "partners", s.alerts.text)
	return s, nil
}

func (s *source) newPartner(ctx context.Context, settings sendingPartner) (*partner, error) {
	p := &partner{sendingPartner: settings}
	if p.trusted, p.unusable = s.certificates.loadPartner(p.Partner); p.unusable != nil {
		s.Env.WarnAbout("partner-certificates:"+p.ID, p.unusable.Error())
	}
	if p.MDNURL == "" {
		return p, nil
	}
	connection := client.Connection{Auth: none, Client: s.props.Client}
	if p.MDNUser != "" {
		connection.Auth = "basic"
		connection.User = p.MDNUser
		connection.Password = p.MDNPassword
	}
	c, err := client.New(ctx, client.Config{URL: p.MDNURL, Timeout: s.props.Timeout, Connection: connection}, s.Env)
	if err != nil {
		return nil, err
	}
	if s.Env.Epoch == 0 && !s.Env.Examining {
		s.Env.WarnAbout("unsaved-mdns", "a restart or deployment loses the asynchronous MDNs that are delayed; set clustered: true on the host")
	}
	p.poster = newPoster(c, s.store, s.alerts, s.recordSent)
	return p, nil
}

// Run implements [sdk.PushedSource].
func (s *source) Run(ctx context.Context, deliver sdk.Deliver) error {
	if !s.store.loaded.Load() && s.Env.Epoch != 0 { // a host that runs on every node has no checkpoints
		data, err := s.Env.LoadCheckpoint(ctx)
		if err != nil {
			return fmt.Errorf("load the pending MDNs: %w", err)
		}
		if !s.store.loaded.Swap(true) {
			s.resume(ctx, s.store.restore(data))
		}
	}
	return s.Location.Run(ctx, deliver)
}

// resume posts the MDNs that an earlier source has left.
func (s *source) resume(ctx context.Context, mdns []*outgoingMDN) {
	for _, m := range mdns {
		if err := s.adopt(m); err != nil {
			m.abandon(s.alerts, err)
			s.store.remove(m)
		}
	}
	s.store.save(ctx)
}

// adopt has the newest source post an MDN. After two quick deployments, s may have closed before its predecessor.
func (s *source) adopt(m *outgoingMDN) error {
	if next := s.successor.Load(); next != nil {
		return next.adopt(m)
	}
	switch p := s.partners[m.Partner]; {
	case p == nil || p.poster == nil:
		return errors.New("a deployment removed the partner or its mdn_url")
	case p.poster.enqueue(m, func() {}):
	case p.poster.running.Err() == nil:
		return fmt.Errorf("the partner has %d other pending MDNs", maxPendingMDNs)
	case s.successor.Load() != nil: // s has just been replaced
		return s.adopt(m)
	default:
		s.store.add(m) // for the location's next start
	}
	return nil
}

// Examine implements [sdk.Examiner].
func (s *source) Examine(ctx context.Context, x *sdk.Examination) error {
	s.certificates.examine(x)
	errs := []error{examineArchive(s.props.ArchiveDirectory, x), s.Location.Examine(ctx, x)}
	for _, settings := range s.props.Partners {
		p := s.partners[settings.ID]
		errs = append(errs, p.unusable)
		if p.AllowUnsigned && !s.props.VerifiesClients() {
			x.Warn("anyone who can reach %s can send as %s; remove allow_unsigned, or set client_ca", s.Listen, p.ID)
		}
		if p.poster != nil {
			errs = append(errs, p.poster.client.Examine(ctx, x))
		}
		if p.MDNUser != "" {
			x.Step("credentials", "not checked; only a real receipt shows whether partner "+p.ID+" accepts mdn_user and mdn_password")
		}
	}
	return errors.Join(errs...)
}

// Close implements [sdk.PushedSource].
func (s *source) Close() error {
	err := s.Location.Close()
	var unposted []*outgoingMDN
	for _, p := range s.partners {
		if p.poster != nil {
			p.poster.close()
			unposted = append(unposted, p.poster.unposted...)
		}
	}
	if next := s.successor.Load(); next != nil {
		next.resume(context.Background(), unposted)
	}
	return err
}
