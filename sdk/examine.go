package sdk

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
)

// Examiner is an optional interface for a [PolledSource], [PushedSource] or [Sink]. It lets
// `fairlead validate --live` inspect the server and report the findings before the endpoint is
// deployed. Without it, the report shows only the result of opening the endpoint, and of List
// for a polled source or of CheckConnection for a [ConnectionChecker].
//
// Examine is called once, right after the endpoint is opened, and is followed only by Close.
// Other nodes may be using the same endpoint concurrently. Examine must not change anything on
// the server unless [Examination.WriteTest] allows it. If Examine returns an error, the report
// ends with that error and still includes the earlier findings.
//
// A wrong credential must not pass unnoticed. If Examine cannot verify the credentials, it records
// the step "credentials" with a detail that starts with "not checked".
type Examiner interface {
	Examine(ctx context.Context, x *Examination) error
}

// Examination collects the findings of an [Examiner]. It is safe for concurrent use.
type Examination struct {
	maxItems  int
	writeTest bool

	mu       sync.Mutex
	found    *adapterpb.Examination
	rejected map[string]*adapterpb.Examination_Rejected
}

// maxReasons limits the number of distinct rejection reasons and warnings.
const maxReasons = 50

func newExamination(maxItems int) *Examination {
	return &Examination{maxItems: max(maxItems, 0), found: &adapterpb.Examination{}, rejected: map[string]*adapterpb.Examination_Rejected{}}
}

// WriteTest reports whether the operator allows a sink to write and then delete a test file. The
// file must have a name that consumers ignore.
func (x *Examination) WriteTest() bool { return x.writeTest }

// Step records a step, such as "log in", and its result, such as the server's greeting. Neither
// may contain a secret. An empty source is reported as such only after at least one step.
func (x *Examination) Step(name, detail string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.found.Steps = append(x.found.Steps, &adapterpb.Examination_Step{Name: name, Detail: sanitize(detail)})
}

// Warn records a problem that does not prevent the endpoint from working.
func (x *Examination) Warn(format string, args ...any) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if text := sanitize(fmt.Sprintf(format, args...)); !slices.Contains(x.found.Warnings, text) && len(x.found.Warnings) < maxReasons {
		x.found.Warnings = append(x.found.Warnings, text)
	}
}

// Take records an item that the location would pick up. Call it in item order. Pass -1 for an
// unknown size and the zero time for an unknown modification time.
func (x *Examination) Take(name string, size int64, modified time.Time) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.found.Count++
	if len(x.found.Items) >= x.maxItems {
		return
	}
	item := &adapterpb.Examination_Item{Name: sanitize(name), Size: size}
	if !modified.IsZero() {
		item.ModifiedMs = modified.UnixMilli()
	}
	x.found.Items = append(x.found.Items, item)
}

// Reject records an item that the location would skip. The report groups items by reason, so use
// identical text for the same reason.
func (x *Examination) Reject(name, reason string) {
	x.mu.Lock()
	defer x.mu.Unlock()
	reason = sanitize(reason)
	r := x.rejected[reason]
	if r == nil {
		if len(x.rejected) == maxReasons {
			return
		}
		r = &adapterpb.Examination_Rejected{Reason: reason}
		x.rejected[reason] = r
		x.found.Rejected = append(x.found.Rejected, r)
	}
	r.Count++
	if len(r.Names) < x.maxItems {
		r.Names = append(r.Names, sanitize(name))
	}
}

// sanitize converts text from a server to a single line of valid UTF-8.
func sanitize(text string) string {
	return escapeInvalid(strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, strings.TrimSpace(text)))
}

func (x *Examination) fail(name string, err error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.found.Steps = append(x.found.Steps, &adapterpb.Examination_Step{Name: name, Problem: errorText(err)})
}

// Examine implements [adapterpb.AdapterServer].
func (s *server) Examine(ctx context.Context, r *adapterpb.ExamineRequest) (*adapterpb.Examination, error) {
	s.mu.Lock()
	runs := s.session != nil
	s.mu.Unlock()
	if runs {
		return nil, status.Error(codes.FailedPrecondition, "cannot call Examine after Run: this process is serving endpoints")
	}
	x := newExamination(int(r.GetMost()))
	x.writeTest = r.GetWriteTest()
	s.examine(ctx, x, r.GetEndpoint())
	x.mu.Lock()
	defer x.mu.Unlock()
	return proto.CloneOf(x.found), nil // a goroutine of the adapter may still call Warn
}

func (s *server) examine(ctx context.Context, x *Examination, e *adapterpb.Endpoint) {
	defer func() {
		if p := recover(); p != nil {
			x.fail("examine", fmt.Errorf("the adapter panicked: %v", p))
		}
	}()
	env := Env{Endpoint: e.GetName(), MaxInFlight: max(int(e.GetMaxInFlight()), 1), Ordered: e.GetOrdered(), Examining: true, Log: slog.New(&warningHandler{x: x})}
	env.warn = func(_, text string) {
		if text != "" {
			x.Warn("%s", text)
		}
	}
	ctx = logins.WithEndpoint(ctx, e.GetName(), e.GetReceive())
	ctx, watches := withWatchList(ctx)
	opened, closing, err := s.openAny(ctx, e, env)
	if err != nil {
		x.fail("open", err)
		return
	}
	defer func() { _ = closing() }() // nothing was changed, so an error does not matter

	// The checks come last, because they also report what the connections have found.
	defer watches.run(env.warn)
	step := "examine"
	switch at := opened.(type) {
	case Examiner:
		err = at.Examine(ctx, x)
	case PolledSource:
		step = "list"
		err = examineList(ctx, at, x)
	case ConnectionChecker:
		step = connectionStep
		err = examineConnection(ctx, at, x)
	default:
		x.Warn(notExamined)
	}
	if err != nil {
		x.fail(step, err)
	}
}

// openAny opens an endpoint of either side, polled or pushed.
func (s *server) openAny(ctx context.Context, e *adapterpb.Endpoint, env Env) (opened any, closing func() error, err error) {
	if !e.GetReceive() {
		if s.adapter.Send == nil {
			return nil, nil, fmt.Errorf("adapter %s cannot send", s.adapter.Name)
		}
		sink, err := s.adapter.Send.sender().open(ctx, e.GetProperties(), env)
		if err := checkOpened(err, sink == nil); err != nil {
			return nil, nil, err
		}
		return sink, sink.Close, nil
	}
	if s.adapter.Receive == nil {
		return nil, nil, fmt.Errorf("adapter %s cannot receive", s.adapter.Name)
	}
	k := s.adapter.Receive.receiver()
	if k.isPushed(e.GetProperties()) {
		src, err := k.openPushed(ctx, e.GetProperties(), env)
		if err := checkOpened(err, src == nil); err != nil {
			return nil, nil, err
		}
		return implementation(src), src.Close, nil
	}
	src, err := k.openPolled(ctx, e.GetProperties(), env)
	if err := checkOpened(err, src == nil); err != nil {
		return nil, nil, err
	}
	return src, src.Close, nil
}

// examineList reports the result of List for sources that do not implement Examiner.
func examineList(ctx context.Context, src PolledSource, x *Examination) error {
	items, err := src.List(ctx)
	if err != nil {
		return err
	}
	x.Step("list", fmt.Sprintf("%d items", len(items)))
	for _, item := range items {
		x.Take(item.Key, item.Size, time.Time{})
	}
	return nil
}

const (
	connectionStep = "check the connection"
	notExamined    = "the connection was not tested: the adapter cannot check more than its settings without receiving or sending"
)

// examineConnection reports the result of CheckConnection for sinks that do not implement Examiner.
func examineConnection(ctx context.Context, sink ConnectionChecker, x *Examination) error {
	ctx, cancel := context.WithTimeout(ctx, connectionCheckTimeout)
	defer cancel()
	err := sink.CheckConnection(ctx)
	if errors.Is(err, errors.ErrUnsupported) {
		x.Warn(notExamined)
		return nil
	}
	if err == nil {
		x.Step(connectionStep, "passed")
	}
	return err
}

// warningHandler is a log handler that adds warnings to the examination.
type warningHandler struct {
	slog.Handler // nil; all methods are defined below
	x            *Examination
	attrs        []slog.Attr
}

// Enabled implements [slog.Handler].
func (w *warningHandler) Enabled(_ context.Context, level slog.Level) bool {
	return level >= slog.LevelWarn
}

// Handle implements [slog.Handler].
func (w *warningHandler) Handle(_ context.Context, r slog.Record) error {
	text := r.Message
	add := func(a slog.Attr) bool {
		text += fmt.Sprintf("; %s: %v", a.Key, a.Value)
		return true
	}
	for _, a := range w.attrs {
		add(a)
	}
	r.Attrs(add)
	w.x.Warn("%s", text)
	return nil
}

// WithAttrs implements [slog.Handler].
func (w *warningHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return &warningHandler{x: w.x, attrs: append(slices.Clone(w.attrs), attrs...)}
}

// WithGroup implements [slog.Handler].
func (w *warningHandler) WithGroup(string) slog.Handler { return w }
