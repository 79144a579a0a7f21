package pipeline

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/status"

	"github.com/fairlead-io/fairlead/internal/contract/mask"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

const (
	// MaxParts is the maximum number of parts of one message.
	MaxParts = 100_000_000
	// inlineMax is the largest output that stays in memory.
	inlineMax = 256 << 10
	// A request has at most batchInputs inputs, and ends after batchBytes.
	batchInputs = 256
	batchBytes  = 512 << 10
	// hangGrace is how long a step may stay silent after its timeout before its process is killed.
	hangGrace = 10 * time.Second
)

// errHung cancels a call to a step that has been silent for too long.
var errHung = errors.New("the step is not responding")

// run is one run of a chain.
type run struct {
	Options
	chain *Chain
	root  *adapterpb.Message
	// digest covers every part as it was when a step split it off. It is nil until then.
	digest hash.Hash
	// spooled is the size of the content files that the steps have written and that are still needed.
	spooled int64
	// rewrittenBy is the number of the last step that replaced the whole message's content, or 0.
	// Positions then refer to that step's output, and not to what was received.
	rewrittenBy int
	// whole is the message as the latest step got it, before any split.
	whole *entry
	// unexamined is Result.Unexamined.
	unexamined bool
	// impure is set once a step that is not pure has been called.
	impure bool
}

func (c *Chain) run(ctx context.Context, m *adapterpb.Message, o Options) (*Result, error) {
	if len(m.GetParts()) == 0 {
		return nil, errors.New("the message has no content")
	}
	r := &run{Options: o, chain: c, root: m}
	list := &entryList{listSize: listSize{count: 1}, memory: []*entry{{Kind: adapterpb.StepResult_PASSED, Content: m.GetParts()[0]}}}
	counts := make([]Counts, 0, len(c.steps))
	for _, step := range c.steps {
		s := &stage{run: r, step: step, out: &entryList{dir: o.Dir}, counts: Counts{Step: step.label(), Unit: Messages}}
		err := s.processAll(ctx, list)
		err = cmp.Or(err, s.out.finish())
		// Even without an error, a closed step may have failed parts.
		if ctx.Err() != nil || c.isClosed() {
			return nil, cmp.Or(ctx.Err(), errClosed)
		} else if err != nil {
			return nil, s.describe(err)
		}
		list.remove()
		list, counts = s.out, append(counts, s.counts)
		if o.Observer != nil {
			if err := o.Observer.AfterStep(r.result(list, counts)); err != nil {
				return nil, err
			}
		}
	}
	if o.RefuseSplit && r.digest != nil {
		return nil, &Failure{Step: "steps", Reason: "the message was split, which only a receive location's steps may do"}
	}
	return r.result(list, counts), nil
}

func (r *run) result(list *entryList, counts []Counts) *Result {
	result := &Result{Count: list.count, Bytes: r.spooled, Unexamined: r.unexamined, Pure: !r.impure, Steps: counts, root: r.root, entries: list, rewrittenBy: r.rewrittenBy}
	if list.path != "" {
		result.Bytes += list.bytes
	}
	if r.digest != nil {
		result.Split, result.Digest = true, r.digest.Sum(nil)[:16]
	}
	return result
}

// stage applies one step to every entry, and keeps their order.
type stage struct {
	*run
	step *openStep
	out  *entryList
	// inputParts is the number of parts before this step, or 0 if no earlier step has split the message.
	inputParts int
	// culprit is the input that has failed the whole message, if the step has named one.
	culprit *entry
	// written is the size of the step's output so far.
	written int64
	// split is set once the step has returned a part.
	split  bool
	counts Counts

	// queue holds the entries that are waiting for the next request, and inputs the messages of
	// those that the step has to process.
	queue  []queued
	inputs []*adapterpb.Message
	bytes  int
	seen   int // entries taken from the previous step
}

type queued struct {
	entry *entry
	index int                // in the previous step's output
	input *adapterpb.Message // nil if the entry skips this step
	parts int                // parts that the step has returned for it so far
	bad   int                // the bad ones among them
	saved *savepoint
}

// describe adds to a Failure what content it refers to.
func (s *stage) describe(err error) error {
	if f, ok := errors.AsType[*Failure](err); ok {
		f.rewrittenBy = s.rewrittenBy
		f.Properties = s.found()
		f.Unexamined = s.digest != nil || s.missesProperties(s.whole)
		if s.Observer != nil && s.culprit != nil {
			f.Input = messageOf(s.root, s.culprit)
		}
	}
	return err
}

// missesProperties reports whether an entry that fails in this step lacks what the steps would have extracted.
func (s *stage) missesProperties(e *entry) bool {
	if s.step.extracts() {
		return true
	}
	for name := range e.GetContext() {
		if strings.HasPrefix(name, "custom.") {
			return false
		}
	}
	return slices.ContainsFunc(s.chain.steps[s.step.number:], func(later *openStep) bool { return later.extracts() })
}

// found returns the properties that earlier steps have set. A part's name and position are not its message's.
func (s *stage) found() map[string]string {
	found := map[string]string{}
	maps.Copy(found, s.whole.GetContext())
	for name, value := range s.culprit.GetContext() {
		if !strings.HasPrefix(name, "fairlead.") {
			found[name] = value
		}
	}
	return found
}

func (s *stage) processAll(ctx context.Context, in *entryList) error {
	if s.digest != nil {
		s.inputParts = in.count
	}
	for e, err := range in.all() {
		if err != nil {
			return err
		}
		if err := s.enqueue(e); err != nil {
			return err
		}
		if len(s.queue) >= batchInputs || s.bytes >= batchBytes {
			if err := s.flush(ctx); err != nil {
				return err
			}
		}
	}
	return s.flush(ctx)
}

func (s *stage) enqueue(e *entry) error {
	q := queued{entry: e, index: s.seen}
	s.seen++
	if s.inputParts == 0 {
		s.whole = e
	}
	s.bytes += e.SizeVT()
	if e.GetKind() == adapterpb.StepResult_PASSED {
		q.input = messageOf(s.root, e)
		maps.Copy(q.input.Context, s.step.Hints)
		if s.inputParts > 0 {
			setPartProperties(q.input.Context, s.root.GetId(), q.index, s.inputParts)
		}
	}
	if q.input != nil && s.step.When != nil {
		applies, err := s.step.When(q.input.GetContext())
		if !applies || err != nil {
			q.input = nil
		}
		if err != nil {
			if q.entry, err = s.failed(e, "", "when: "+err.Error()); err != nil {
				return err
			}
		}
	}
	if q.input != nil {
		s.inputs = append(s.inputs, q.input)
		s.bytes += q.input.SizeVT()
	}
	s.queue = append(s.queue, q)
	return nil
}

// flush processes the queued entries.
func (s *stage) flush(ctx context.Context) error {
	if len(s.inputs) > 0 {
		s.impure = s.impure || !s.step.pure()
		if err := s.shareOrCall(ctx); err != nil {
			return err
		}
	}
	if err := s.copySkipped(); err != nil {
		return err
	}
	if len(s.queue) > 0 {
		return s.step.failure("the step returned no result")
	}
	s.queue, s.inputs, s.bytes = nil, nil, 0
	return ctx.Err()
}

// copySkipped moves the leading entries that skip this step to the output.
func (s *stage) copySkipped() error {
	for len(s.queue) > 0 && s.queue[0].input == nil {
		if err := s.out.add(s.queue[0].entry); err != nil {
			return err
		}
		s.queue = s.queue[1:]
	}
	return nil
}

// call sends the queued inputs to the step and handles its results.
func (s *stage) call(ctx context.Context) error {
	p, _, err := s.chain.open(ctx, s.step, false)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(s.step.Timeout+hangGrace, func() { cancel(errHung) })
	defer silence.Stop()
	stream, err := p.Steps().Process(ctx, &adapterpb.ProcessRequest{
		Id: s.step.id, Inputs: s.inputs, SpoolDir: s.Dir, InlineMax: inlineMax,
		MaxBytes: s.MaxBytes - s.written, TimeoutMs: s.step.Timeout.Milliseconds(), Request: s.Request,
	})
	for err == nil {
		var response *adapterpb.ProcessResponse
		response, err = stream.Recv()
		for _, result := range response.GetResults() {
			if err := s.accept(result); err != nil {
				return err
			}
		}
		silence.Reset(s.step.Timeout + hangGrace)
	}
	switch {
	case errors.Is(err, io.EOF):
		return nil
	case errors.Is(context.Cause(ctx), errHung):
		_ = p.Close() // the handler package logs a failure
		return s.step.failure(fmt.Sprintf("timed out after %v and did not stop; its process was killed", s.step.Timeout))
	}
	return &crashError{s.step, mask.Text(status.Convert(err).Message())}
}

// noteSplit adds a part of the entry at the given index to the digest.
func (s *stage) noteSplit(index int, part *adapterpb.Part) {
	if s.digest == nil {
		s.digest = sha256.New()
	}
	if !s.split { // otherwise a part of a part could pass for another part of the message
		s.split = true
		fmt.Fprint(s.digest, "/")
	}
	fmt.Fprintf(s.digest, "%d:%s", index, part.GetSha256())
}
