package steptest

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"

	"golang.org/x/sync/errgroup"

	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// concurrentCalls is the minimum number of calls that the concurrency check makes at the same time.
const concurrentCalls = 8

func repeatsInSecondRun(d *driver) {
	for _, in := range d.inputs() {
		want := d.run(in)
		for range 2 { // a random order of few parts may repeat once by chance
			d.compare(in, "in a later run", d.run(in), want)
		}
	}
}

func repeatsInNewProcess(d *driver) {
	if d.Launch == nil {
		d.Log("not tested: package variables and the start time, because Go tests share one process; run fairlead step check")
	}
	other := start(d.TB, d.Case)
	for _, in := range d.inputs() {
		d.compare(in, "in a new process", other.run(in), d.run(in))
	}
}

func ignoresSpooling(d *driver) {
	for _, in := range d.inputs() {
		want := d.run(in)
		r := d.request(in)
		d.spool(r.GetInputs()[0])
		r.InlineMax = 0
		d.compare(in, "with spooled content", d.send(in.label, r)[0], want)
	}
}

func leavesInputUnchanged(d *driver) {
	for _, in := range d.inputs() {
		r := d.request(in)
		file := d.spool(r.GetInputs()[0])
		d.send(in.label, r)
		if content, err := os.ReadFile(file); err != nil {
			d.Errorf("%s: the step removed or renamed the input file: %v", in.label, err)
		} else if !bytes.Equal(content, in.Content) {
			d.Errorf("%s: the step modified the input file", in.label)
		}
	}
}

func handlesConcurrentCalls(d *driver) {
	// A truncated sample gives the calls different content even if the case has a single input.
	inputs := append(d.inputs(), truncated(d.samples()[0], len(d.Samples[0].Content)/2))
	want := d.runEach(inputs)
	requests := make([]*adapterpb.ProcessRequest, max(concurrentCalls, len(inputs)))
	for i := range requests {
		requests[i] = d.request(inputs[i%len(inputs)], inputs[(i+1)%len(inputs)])
	}
	got := within(d, "concurrent calls", func(ctx context.Context) ([][]result, error) {
		all := make([][]result, len(requests))
		var calls errgroup.Group
		for i, r := range requests {
			calls.Go(func() (err error) {
				all[i], err = d.call(ctx, r)
				return err
			})
		}
		err := calls.Wait()
		return all, err
	})
	for i, results := range got {
		for j, r := range results {
			if at := (i + j) % len(inputs); !d.Failed() {
				d.compare(inputs[at], "in concurrent calls", r, want[at])
			}
		}
	}
}

func isStateless(d *driver) {
	inputs := d.samples()
	want := d.runEach(inputs)
	// The other process sees the samples in the opposite order, each after another message.
	other := start(d.TB, d.Case)
	for i, in := range slices.Backward(inputs) {
		for _, before := range append(d.invalid(), truncated(in, len(in.Content)/2), inputs[(i+1)%len(inputs)]) {
			if !d.Failed() {
				d.compare(in, "after "+before.label, other.send(in.label, other.request(before, in))[1], want[i])
			}
		}
	}
}

func survivesMalformedInput(d *driver) {
	for _, in := range malformed(d.samples()) {
		d.checkHandled(in, d.run(in))
	}
}

func truncated(in labeled, size int) labeled {
	in.Content = in.Content[:size]
	in.label = fmt.Sprintf("%s cut to %d bytes", in.label, size)
	return in
}

// malformed derives inputs from the samples. They are the same in every run, so that a failure can
// be reproduced.
func malformed(samples []labeled) []labeled {
	random := rand.NewChaCha8([32]byte{})
	noise := samples[0].Input
	noise.Content = make([]byte, 4<<10)
	_, _ = random.Read(noise.Content) // never fails
	all := []labeled{truncated(samples[0], 0), {noise, "random input"}, {Input{Content: samples[0].Content}, "input without a name or properties"}}
	for _, in := range samples {
		size := len(in.Content)
		if size == 0 {
			continue
		}
		for _, cut := range slices.Compact([]int{min(1, size/2), size / 2, size - 1}) {
			all = append(all, truncated(in, cut))
		}
		for _, at := range slices.Compact([]int{size / 4, size / 2, size * 3 / 4}) {
			damaged := labeled{in.Input, fmt.Sprintf("%s with byte %d inverted", in.label, at)}
			damaged.Content = slices.Clone(in.Content)
			damaged.Content[at] ^= 0xff
			all = append(all, damaged)
		}
	}
	return all
}
