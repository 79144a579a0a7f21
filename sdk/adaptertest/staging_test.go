package adaptertest_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// stagingSink is an in-memory staging destination with an optional defect.
type stagingSink struct {
	defect string

	mu      sync.Mutex
	down    bool
	serial  int
	staged  map[string][]byte // by receipt
	markers map[string]bool
	visible []adaptertest.Received
}

var errStagingDown = sdk.Disconnected(errors.New("the depot is down"))

func (d *stagingSink) Close() error { return nil }

func (d *stagingSink) Stages() bool { return true }

func (d *stagingSink) Send(ctx context.Context, m *sdk.Message) error {
	receipt, err := d.Stage(ctx, m)
	if err == nil {
		_, err = d.Publish(ctx, m, receipt, false)
	}
	if err == nil {
		err = d.Release(ctx, receipt)
	}
	return err
}

func (d *stagingSink) Stage(_ context.Context, m *sdk.Message) (string, error) {
	body, err := m.Body().Open()
	if err != nil {
		return "", err
	}
	defer body.Close()
	content, err := io.ReadAll(body)
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.down || err != nil {
		return "", errStagingDown
	}
	for receipt := range d.markers {
		if m.Attempted && strings.HasPrefix(receipt, m.ID) && d.defect != "keeps earlier attempts" {
			delete(d.markers, receipt)
			delete(d.staged, receipt)
		}
	}
	d.serial++
	receipt := fmt.Sprint(m.ID, "/", d.serial)
	d.staged[receipt], d.markers[receipt] = content, true
	if d.defect == "visible when staged" {
		d.visible = append(d.visible, adaptertest.Received{Content: content})
		delete(d.staged, receipt)
	}
	return receipt, nil
}

func (d *stagingSink) Publish(_ context.Context, _ *sdk.Message, receipt string, repeated bool) (sdk.Publication, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	content, staged := d.staged[receipt]
	switch {
	case d.down && d.defect == "takes an outage for a publication":
		return sdk.Publication{Arrival: sdk.Arrived, Inferred: true}, nil
	case d.down:
		return sdk.Publication{}, errStagingDown
	case staged:
		d.visible = append(d.visible, adaptertest.Received{Content: content})
		if d.defect != "publishes by copying" {
			delete(d.staged, receipt)
		}
		return sdk.Publication{Arrival: sdk.Arrived}, nil
	case !repeated && d.defect == "retries what was taken away":
		return sdk.Publication{}, errors.New("gone")
	case !repeated && d.defect != "visible when staged":
		return sdk.Publication{}, sdk.Permanent(errors.New("gone"))
	case d.markers[receipt] && (d.defect != "has no evidence" || len(d.visible) > 0), d.defect == "gone means published":
		return sdk.Publication{Arrival: sdk.Arrived, Inferred: repeated}, nil
	}
	return sdk.Publication{Arrival: sdk.Unknown}, nil
}

func (d *stagingSink) Abort(_ context.Context, receipt string) (sdk.Arrival, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	_, staged := d.staged[receipt]
	marked := d.markers[receipt]
	delete(d.staged, receipt)
	if d.defect != "abort keeps the marker" {
		delete(d.markers, receipt)
	}
	switch {
	case staged, marked && d.defect == "abort always says absent":
		return sdk.Absent, nil
	case marked:
		return sdk.Arrived, nil
	}
	return sdk.Unknown, nil
}

func (d *stagingSink) Release(_ context.Context, receipt string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.defect != "never releases" {
		delete(d.markers, receipt)
	}
	return nil
}

func (d *stagingSink) locked(f func()) func(testing.TB) {
	return func(testing.TB) {
		d.mu.Lock()
		defer d.mu.Unlock()
		f()
	}
}

// stagingCase returns a case whose checks must run one at a time.
func stagingCase(defect string) adaptertest.SinkCase {
	var d *stagingSink
	return adaptertest.SinkCase{
		Adapter: sdk.Adapter{Name: "depot", Version: "1.0.0", Summary: "Stages in memory.",
			Send: sdk.Sends(func(context.Context, struct{}, sdk.Env) (sdk.Sink, error) { return d, nil })},
		Sizes: []int{0, 1000}, Timeout: 5 * time.Second,
		New: func(testing.TB) adaptertest.SinkFixture {
			d = &stagingSink{defect: defect, staged: map[string][]byte{}, markers: map[string]bool{}}
			return adaptertest.SinkFixture{
				Properties: map[string]any{},
				Received: func(t testing.TB) (all []adaptertest.Received) {
					d.locked(func() { all = slices.Clone(d.visible) })(t)
					return all
				},
				Left: func(t testing.TB) (all []string) {
					d.locked(func() { all = slices.Collect(maps.Keys(d.markers)) })(t)
					return all
				},
				Take: d.locked(func() { d.visible = nil }),
				CleanUp: d.locked(func() {
					if clear(d.staged); defect != "evidence survives a cleanup" {
						clear(d.markers)
					}
				}),
				Down: d.locked(func() { d.down = true }), Up: d.locked(func() { d.down = false }),
			}
		},
	}
}

func TestKitFindsBrokenStaging(t *testing.T) {
	const (
		once      = "stages invisibly and publishes once"
		remembers = "remembers a publication after a consumer removes the message"
		guesses   = "never reports a deleted staged message as published"
		again     = "stages again without leftovers"
	)
	for defect, name := range map[string]string{
		"visible when staged": once, "publishes by copying": once, "never releases": once,
		"has no evidence": remembers, "abort always says absent": remembers,
		"gone means published": guesses, "abort keeps the marker": guesses, "evidence survives a cleanup": guesses,
		"retries what was taken away": guesses, "takes an outage for a publication": "staging reports network errors",
		"keeps earlier attempts": again,
	} {
		t.Run(defect, func(t *testing.T) {
			for _, defect := range []string{"", defect} {
				checks := adaptertest.SinkChecks(stagingCase(defect))
				got := checks[slices.IndexFunc(checks, func(c adaptertest.Check) bool { return c.Name == name })].Try(t.Context())
				if got.Skipped != "" || (len(got.Problems) > 0) != (defect != "") {
					t.Errorf("check %q with defect %q: %+v", name, defect, got)
				}
			}
		})
	}
}
