package main

import (
	"context"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// heldNode has a held location whose file count changes between listings.
type heldNode struct {
	*fakeNode

	heldMu   sync.Mutex
	counts   []int // the last one repeats; -1 is a failure
	released bool
	stopped  time.Time
}

func (n *heldNode) PreviewRelease(_ context.Context, location string) (*api.ReleasePreview, error) {
	n.heldMu.Lock()
	defer n.heldMu.Unlock()
	count := n.counts[0]
	if len(n.counts) > 1 {
		n.counts = n.counts[1:]
	}
	if count < 0 {
		return nil, api.Unavailable("the share is not mounted")
	}
	preview := &api.ReleasePreview{Location: location, Count: count, Removed: count, Digest: strconv.Itoa(count)}
	for i := range count {
		preview.Items = append(preview.Items, api.ReleaseItem{Name: "payment-" + strconv.Itoa(i+1)})
	}
	return preview, nil
}

func (n *heldNode) SetLocation(_ context.Context, name, _ string) (*api.LocationStatus, error) {
	n.heldMu.Lock()
	defer n.heldMu.Unlock()
	n.released = true
	return &api.LocationStatus{Name: name}, nil
}

func TestReleaseAsDeliveredAsksFirst(t *testing.T) {
	for name, tt := range map[string]struct {
		counts   []int
		typed    []string // nil: there is no terminal
		flag     string
		released bool
		says     string
	}{
		"yes":                      {[]int{2}, []string{"y\n"}, "", true, "Treat 2 items as delivered"},
		"no":                       {[]int{2}, []string{"n\n"}, "", false, "payment-2"},
		"a file arrives meanwhile": {[]int{2, 3}, []string{"y\n", "n\n"}, "", false, "payment-3"},
		"no listing":               {[]int{-1}, []string{"y\n"}, "", false, "--yes to release without listing"},
		"--yes":                    {[]int{2}, []string{"n\n"}, "--yes", true, "payment-2"},
		"--dry-run":                {[]int{2}, nil, "--dry-run", false, "2 of them to suspend"},
		"script":                   {[]int{2}, nil, "", true, "payment-2"},
		"script without a listing": {[]int{-1}, nil, "", true, "the share is not mounted"},
	} {
		t.Run(name, func(t *testing.T) {
			node := &heldNode{fakeNode: healthyNode(), counts: tt.counts}
			env := environment{in: lineByLine(tt.typed...), terminal: tt.typed != nil, keyboard: tt.typed != nil}
			r := fairleadIn(t, env, strings.Fields("location release orders --as delivered "+tt.flag+" --address "+serve(t, node))...)
			node.heldMu.Lock()
			defer node.heldMu.Unlock()
			if node.released != tt.released || (r.code == exitOK) != (tt.released || tt.flag == "--dry-run") || !strings.Contains(r.out+r.err, tt.says) {
				t.Errorf("released: %t, exit status %d, want %t and %q in:\n%s%s", node.released, r.code, tt.released, tt.says, r.out, r.err)
			}
		})
	}
}

func (*heldNode) PlanRelease(_ context.Context, location string, _ time.Time) (*api.ReleasePreview, error) {
	return &api.ReleasePreview{Location: location, Count: 3, InDoubt: 2, Unaffected: 7}, nil
}

func (n *heldNode) Release(ctx context.Context, name string, r apitypes.ReleaseRequest) (*api.LocationStatus, error) {
	n.heldMu.Lock()
	n.stopped = r.StoppedAt
	n.heldMu.Unlock()
	return n.SetLocation(ctx, name, "")
}

func TestReleaseAsksOnceWhenTheOldClusterStopped(t *testing.T) {
	stopped := time.Date(2026, 3, 29, 14, 5, 0, 0, time.UTC)
	for answer, want := range map[string]time.Time{"y\n": stopped, "n\n": {}} {
		node := &heldNode{fakeNode: healthyNode()}
		env := environment{in: lineByLine(stopped.Format(time.RFC3339)+"\n", answer), terminal: true, keyboard: true}
		r := fairleadIn(t, env, "location", "release", "orders", "invoices", "--address", serve(t, node))
		node.heldMu.Lock()
		if !node.stopped.Equal(want) || !strings.Contains(r.err, "invoices: 1 item to send, 2 to check first, 7 to leave alone") {
			t.Errorf("after %q, the node got the time %v, want %v:\n%s", answer, node.stopped, want, r.err)
		}
		node.heldMu.Unlock()
	}
}

func TestStopTimeIsNeverRoundedDown(t *testing.T) {
	var f stopTimeFlag
	for _, day := range []string{"today", "2026-03-29"} {
		if f.Set(day) == nil {
			t.Errorf("%s was taken for %v", day, f.time())
		}
	}
	if err := f.Set("2026-03-29 14:05"); err != nil || f.time().Format(time.TimeOnly) != "14:05:59" {
		t.Errorf("got %v, %v, want the end of the minute", f.time(), err)
	}
}

// A cron job's input and output are often the null device. It must not be asked questions.
func TestNullDeviceIsNotATerminal(t *testing.T) {
	null := must2(os.Open(os.DevNull))
	defer null.Close()
	if isTerminal(null) {
		t.Error("the null device is treated as a terminal")
	}
}
