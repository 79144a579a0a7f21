package transform

import (
	"bytes"
	"context"
	"errors"
	"io"
	"time"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/repeats"
	"github.com/fairlead-io/fairlead/sdk"
)

// Small jobs share one round trip to a worker. A batch reports only successes. Every other job runs
// again alone, so errors and limits still apply to one message.

// batchTime is when a worker starts no further job of a batch. Slower jobs gain nothing from sharing,
// and would run into the batch's timeout, which discards all of its results.
const batchTime = 100 * time.Millisecond

var _ sdk.BatchStep = (*step)(nil)

// Batch implements [sdk.BatchStep].
func (s *step) Batch(ctx context.Context, inputs []*sdk.StepInput) (finished []sdk.Step) {
	if s.workers.setup.UsesRequest {
		return nil
	}
	jobs := make([]job, len(inputs))
	for i, in := range inputs {
		jobs[i] = s.jobFor(in)
		jobs[i].Head = make([]byte, jobs[i].Size)
		if _, err := io.ReadFull(in.Content, jobs[i].Head); err != nil {
			return nil
		}
	}
	var last reply
	_ = s.Do(ctx, errOverloaded, func() (err error) { // after an error, last is empty
		last, err = s.workers.run(ctx, job{Batch: jobs}, bytes.NewReader(nil), io.Discard)
		return err
	})
	for i, r := range last.Batch {
		finished = append(finished, s.replay(jobs[i], r))
	}
	return finished
}

// replay returns a step that outputs the reply to a job.
func (s *step) replay(j job, r reply) sdk.StepFunc {
	return func(_ context.Context, in *sdk.StepInput, out *sdk.StepOutput) error {
		return repeats.NewGuard(in).CheckStream(func(guard io.Writer) error {
			w := s.outputFor(j, out, guard)
			if len(r.Output) > 0 {
				if _, err := w.Write(r.Output); err != nil {
					return err
				}
			}
			return s.finish(j, r.Summary, w)
		})
	}
}

// runBatch runs the jobs of a batch until one fails, or has more output than one reply holds.
func (w *worker) runBatch(batch *records) error {
	last := reply{Done: true}
	dog := batch.watchdog
	dog.resume()
	start := time.Now()
	for _, j := range batch.Batch {
		r := records{job: j, layout: layouts[j.Output], program: batch.program, skip: batch.skip, watchdog: dog, output: refusal{}, announce: refusal{}.announce}
		dog.startRecord(0)
		if time.Since(start) > batchTime || r.transformAll(bytes.NewReader(j.Head)) != nil {
			break
		}
		last.Batch = append(last.Batch, reply{Output: r.pending, Summary: summary{r.counts, r.items, r.note}})
	}
	dog.pause()
	last.Retire = dog.hasGrown()
	return w.encoder.Encode(last)
}

// refusal ends a job of a batch that needs replies of its own.
type refusal struct{}

var errAlone = errors.New("the job must run alone")

func (refusal) Write([]byte) (int, error)   { return 0, errAlone }
func (refusal) announce(*recordError) error { return errAlone }
