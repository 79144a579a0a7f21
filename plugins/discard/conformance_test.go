package main

import (
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

// The other checks read messages back from the destination.
func TestConformance(t *testing.T) {
	checks := adaptertest.SinkChecks(adaptertest.SinkCase{
		Adapter: adapter(),
		New:     func(testing.TB) adaptertest.SinkFixture { return adaptertest.SinkFixture{Properties: struct{}{}} },
	})
	i := slices.IndexFunc(checks, func(c adaptertest.Check) bool { return c.Name == "describes itself" })
	if outcome := checks[i].Try(t.Context()); outcome.Problems != nil || outcome.Skipped != "" {
		t.Errorf("%+v", outcome)
	}
}

func TestAcceptsEveryMessageAndLeavesNoneInDoubt(t *testing.T) {
	const port = "trash"
	h := adaptertest.Start(t, adapter(), adaptertest.Endpoint{Name: port, Properties: struct{}{}})
	for _, parts := range [][]adaptertest.Part{{{}}, {{Content: make([]byte, 1<<20)}}, {{Content: []byte("body")}, {Name: "attachment"}}} {
		m := adaptertest.Message{ID: "0198c0de-0000-7000-8000-000000000001", Parts: parts}
		if err := h.Send(port, m); err != nil {
			t.Fatal(err)
		}
		m.Redelivered = true
		if got, err := h.Probe(port, m); got != sdk.Absent || err != nil {
			t.Errorf("probe returned %v, %v; want Absent", got, err)
		}
	}
	m := &sdk.Message{}
	err := sink{}.Send(t.Context(), m)
	if _, answer := m.Answer(); err != nil || answer != "dropped on purpose" {
		t.Errorf("got the answer %q, %v", answer, err)
	}
}
