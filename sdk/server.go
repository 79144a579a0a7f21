package sdk

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/sdk/bootclock"
	"github.com/fairlead-io/fairlead/sdk/internal/inproc"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

func init() {
	inproc.NewServer = func(adapter any, o inproc.Options) (adapterpb.AdapterServer, error) {
		a, ok := adapter.(Adapter)
		if !ok {
			return nil, fmt.Errorf("adapter is a %T, want an sdk.Adapter", adapter)
		}
		if err := validate(a); err != nil {
			return nil, err
		}
		return newServer(a, hooks{now: bootclock.Now, exit: o.Exit, log: o.Log, started: o.Started, unfinished: o.Unfinished}), nil
	}
}

// server implements the Adapter gRPC service. A process has one server, which runs a single
// session.
type server struct {
	adapterpb.UnimplementedAdapterServer
	*stepServer
	adapter Adapter
	hooks   hooks
	// described means that the runtime already has the schemas.
	described bool
	// doneCh is closed when Run has ended and cleaned up.
	doneCh chan struct{}

	mu      sync.Mutex
	session *session
}

func newServer(a Adapter, h hooks) *server {
	return &server{stepServer: newStepServer(a.Steps, h.log), adapter: a, hooks: h, doneCh: make(chan struct{})}
}

// Describe returns the adapter's description.
func (s *server) Describe(context.Context, *adapterpb.DescribeRequest) (*adapterpb.Description, error) {
	d := &adapterpb.Description{Name: s.adapter.Name, Version: s.adapter.Version, Summary: s.adapter.Summary}
	var err error
	if d.Steps, err = describeSteps(s.adapter.Steps, s.described); err != nil {
		return nil, status.Error(codes.Internal, err.Error())
	}
	if s.described {
		if s.adapter.Receive != nil {
			d.Receive = &adapterpb.Side{Schema: []byte("{}")}
		}
		if s.adapter.Send != nil {
			d.Send = &adapterpb.Side{Schema: []byte("{}")}
		}
		return d, nil
	}
	if s.adapter.Receive != nil {
		k := s.adapter.Receive.receiver()
		schema, err := k.schema()
		if err != nil {
			return nil, status.Errorf(codes.Internal, "receive properties: %v", err)
		}
		for keyword, values := range map[string][]string{
			protocol.ContextKeyword: s.adapter.Context, protocol.SuspendedAtKeyword: k.suspendedAt,
		} {
			if schema, err = withKeyword(schema, keyword, values); err != nil {
				return nil, status.Errorf(codes.Internal, "%s: %v", keyword, err)
			}
		}
		d.Receive = &adapterpb.Side{Schema: schema, Exclusive: k.exclusive}
	}
	if s.adapter.Send != nil {
		k := s.adapter.Send.sender()
		schema, err := k.schema()
		if err != nil {
			return nil, status.Errorf(codes.Internal, "send properties: %v", err)
		}
		d.Send = &adapterpb.Side{Schema: schema, Probes: k.probes, DeliveryIds: true}
	}
	return d, nil
}

// withKeyword adds a top-level keyword to a schema.
func withKeyword(schema []byte, keyword string, values []string) ([]byte, error) {
	if len(values) == 0 {
		return schema, nil
	}
	list, err := json.Marshal(values)
	if err != nil {
		return nil, err
	}
	return appendKeyword(schema, keyword, list), nil
}

// withFlag adds a top-level keyword with the value true to a schema, if set.
func withFlag(schema []byte, keyword string, set bool) []byte {
	if !set || schema == nil {
		return schema
	}
	return appendKeyword(schema, keyword, []byte("true"))
}

func appendKeyword(schema []byte, keyword string, value []byte) []byte {
	head := bytes.TrimRight(bytes.TrimSuffix(bytes.TrimSpace(schema), []byte("}")), " \n")
	return fmt.Appendf(nil, "%s,%q:%s}", head, keyword, value)
}

// Check validates an endpoint's properties.
func (s *server) Check(_ context.Context, r *adapterpb.CheckRequest) (*adapterpb.CheckResponse, error) {
	check := func([]byte) error { return errors.New("the adapter does not support this direction") }
	reply := &adapterpb.CheckResponse{}
	switch {
	case r.GetReceive() && s.adapter.Receive != nil:
		check = s.adapter.Receive.receiver().check
		reply.UnnamedRecords = s.adapter.Receive.receiver().unnamedRecords(r.GetProperties())
	case !r.GetReceive() && s.adapter.Send != nil:
		check = s.adapter.Send.sender().check
	}
	reply.Problems = problems(r.GetProperties(), check(r.GetProperties()))
	return reply, nil
}

// Run serves the process's only session.
func (s *server) Run(stream grpc.BidiStreamingServer[adapterpb.ToAdapter, adapterpb.FromAdapter]) error {
	s.mu.Lock()
	if s.session != nil {
		s.mu.Unlock()
		return status.Error(codes.FailedPrecondition, "Run can be called only once per process")
	}
	se := newSession(stream.Context(), s.adapter, stream, s.hooks)
	s.session = se
	s.mu.Unlock()
	defer close(s.doneCh)
	if s.hooks.started != nil {
		s.hooks.started(se.ctx)
	}
	if err := se.serve(stream); err != nil {
		return status.Error(codes.Aborted, errorText(err))
	}
	return nil
}

// terminate drains and ends the session. It returns false if there is no session.
func (s *server) terminate(limit time.Duration) bool {
	s.mu.Lock()
	se := s.session
	s.mu.Unlock()
	if se == nil {
		return false
	}
	se.drainAndEnd(limit)
	return true
}

// wait returns when the session has ended, or after limit.
func (s *server) wait(limit time.Duration) {
	s.mu.Lock()
	began := s.session != nil
	s.mu.Unlock()
	if !began {
		return
	}
	t := time.NewTimer(limit)
	defer t.Stop()
	select {
	case <-s.doneCh:
	case <-t.C:
	}
}

var (
	validName    = regexp.MustCompile(`^[a-z][a-z0-9]*(-[a-z0-9]+)*$`)
	validVersion = regexp.MustCompile(`^\d+\.\d+\.\d+(-[0-9A-Za-z.-]+)?(\+[0-9A-Za-z.-]+)?$`)
)

// validate checks an adapter's declaration.
func validate(a Adapter) error { return errors.Join(validateNames(a), validateSchemas(a)) }

// validateNames checks everything but the schemas, which account for a tenth of the startup time.
func validateNames(a Adapter) error {
	var errs []error
	if !validName.MatchString(a.Name) {
		errs = append(errs, fmt.Errorf("Name %q must consist of lowercase letters, digits and single dashes", a.Name))
	}
	if !validVersion.MatchString(a.Version) {
		errs = append(errs, fmt.Errorf("Version %q must be a semantic version such as 1.2.0", a.Version))
	}
	if strings.TrimSpace(a.Summary) == "" {
		errs = append(errs, errors.New("Summary is empty; describe the adapter in one sentence"))
	}
	hasEndpoints := a.Receive != nil || a.Send != nil
	if !hasEndpoints && len(a.Steps) == 0 {
		errs = append(errs, errors.New("neither Receive nor Send is set, and Steps is empty"))
	}
	return errors.Join(append(errs, validateSteps(a.Steps))...)
}

func validateSchemas(a Adapter) error {
	_, err := describeSteps(a.Steps, false)
	errs := []error{err}
	if a.Receive != nil {
		if _, err := a.Receive.receiver().schema(); err != nil {
			errs = append(errs, fmt.Errorf("Receive: %w", err))
		}
	}
	if a.Send != nil {
		if _, err := a.Send.sender().schema(); err != nil {
			errs = append(errs, fmt.Errorf("Send: %w", err))
		}
	}
	return errors.Join(errs...)
}
