package steptest

import (
	"context"
	"time"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// slowWork is how long the step works on Case.Slow before it is stopped.
const slowWork = 100 * time.Millisecond

const noSlowInput = "not tested: stopping in the middle of the work, because the case has no slow input"

func stopsAtTimeout(d *driver) {
	in := d.samples()[0]
	want := d.run(in)
	r := d.request(in)
	r.TimeoutMs = 0 // expires before the step starts, however fast the machine is
	got := d.send(in.label+" after its timeout", r)[0]
	// A retry is acceptable, because the call may have timed out while it was queued.
	if got.kind() != adapterpb.StepResult_RETRY {
		d.checkFailed(in.label+" after its timeout", got)
	}
	if d.Slow != nil {
		d.timeOutSlowInput()
	} else {
		d.Log(noSlowInput)
	}
	d.compare(in, "after a timeout", d.run(in), want)
}

func (d *driver) timeOutSlowInput() {
	for timeout := slowWork; ; timeout *= 5 {
		r := d.request(d.slow())
		what := "the slow input with a timeout of " + timeout.String()
		r.TimeoutMs = timeout.Milliseconds()
		// On a busy machine, a short timeout can end before the step has started to work.
		if got := d.send(what, r)[0]; got.kind() != adapterpb.StepResult_RETRY || timeout > time.Second {
			d.checkFailed(what, got)
			return
		}
	}
}

func (d *driver) slow() labeled { return labeled{*d.Slow, "the slow input"} }

func (d *driver) checkFailed(what string, r result) {
	if r.kind() != adapterpb.StepResult_FAILED {
		d.Errorf("%s: the result is %v, want FAILED", what, r.kind())
	} else if r.crashed() {
		d.Errorf("%s: %s", what, r.last().GetReason())
	}
}

func stopsWhenCanceled(d *driver) {
	in := d.samples()[0]
	want := d.run(in)
	d.awaitReturn()
	d.cancel(d.request(in, in, in), 0)
	if d.Slow != nil {
		d.cancel(d.request(d.slow()), slowWork)
	} else {
		d.Log(noSlowInput)
	}
	d.compare(in, "after a canceled call", d.run(in), want)
}

// cancel starts a call, and cancels it after a delay.
func (d *driver) cancel(r *adapterpb.ProcessRequest, after time.Duration) {
	ctx, cancel := context.WithTimeout(d.Context(), after)
	defer cancel()
	_, _ = d.call(ctx, r) // it may have finished first
	d.awaitReturn()
}

// awaitReturn waits until a step in this process has returned from its call. In another process,
// only the next call shows whether the step has recovered.
func (d *driver) awaitReturn() {
	p, ok := d.process.(*inProcess)
	if !ok {
		return
	}
	timeout := time.NewTimer(d.Timeout)
	defer timeout.Stop()
	select {
	case <-p.returnedCh:
	case <-timeout.C:
		d.Fatalf("the step was still running %v after its call was canceled", d.Timeout)
	}
}

func enforcesOutputLimit(d *driver) {
	applicable := false
	for _, in := range d.samples() {
		want := d.run(in)
		if want.size() == 0 {
			continue
		}
		applicable = true
		r := d.request(in)
		r.MaxBytes = want.size() / 2
		what := in.label + " with room for half of its output"
		d.checkFailed(what, d.send(what, r)[0])
		d.compare(in, "after the output limit was exceeded", d.run(in), want)
	}
	if !applicable {
		d.Skip("not applicable: the step writes no content for the samples")
	}
}
