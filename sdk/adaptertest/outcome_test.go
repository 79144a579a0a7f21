package adaptertest_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

var startTime = fmt.Sprint(time.Now().Unix())

// timedKeys adds the process's start time to its keys.
type timedKeys struct{ client }

func (s timedKeys) List(ctx context.Context) ([]sdk.Item, error) {
	items, err := s.client.List(ctx)
	for i := range items {
		items[i].Key += startTime
	}
	return items, err
}

func (s timedKeys) Open(ctx context.Context, it sdk.Item) (*sdk.Content, error) {
	it.Key = strings.TrimSuffix(it.Key, startTime)
	return s.client.Open(ctx, it)
}

func sourceWithStartTimeInKeys() adaptertest.SourceCase {
	c := tcpSource("")
	c.SecondProcess = true
	c.Adapter.Receive = sdk.Polled(func(_ context.Context, p properties, _ sdk.Env) (sdk.PolledSource, error) {
		return timedKeys{client{p}}, nil
	})
	return c
}

func outcomeOf(t *testing.T, checks []adaptertest.Check, name string) adaptertest.Outcome {
	return checks[slices.IndexFunc(checks, func(c adaptertest.Check) bool { return c.Name == name })].Try(t.Context())
}

func TestChecksDoNotPassIfTheProxyIsBypassed(t *testing.T) {
	t.Parallel()
	c := tcpSource("")
	direct := c.New
	c.New = func(t testing.TB) adaptertest.SourceFixture {
		f := direct(t)
		f.Proxy = adaptertest.NewProxy(t, f.Proxy.Addr)
		return f
	}
	for _, name := range []string{"settles over connections that break", "connections stop when the lease ends"} {
		if got := outcomeOf(t, adaptertest.SourceChecks(c), name); !strings.HasPrefix(got.Skipped, "not tested: ") {
			t.Errorf("got %+v, want it reported as not tested", got)
		}
	}
}

func TestOutcomeHasGapsAndInterfaces(t *testing.T) {
	checks := adaptertest.SourceChecks(adaptertest.SourceCase{Adapter: memory, New: sourceFixture(map[string]any{"batch": true})})
	if got := outcomeOf(t, checks, "delivers odd names"); len(got.Gaps) != 1 {
		t.Errorf("got %+v, want a gap for the missing NameProperty", got)
	}
	if got := outcomeOf(t, checks, "lists its interfaces"); !slices.Equal(got.Implements, []string{"Batcher", "PolledSource"}) {
		t.Errorf("got %+v, want Batcher and PolledSource", got)
	}
}

func TestInterruptedCheckDoesNotPass(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	if got := adaptertest.NewCheck("waits", "", func(testing.TB) { cancel() }).Try(ctx); got.Skipped != "interrupted" {
		t.Errorf("got %+v, want it reported as interrupted", got)
	}
}

func TestSecondProcessIsOptIn(t *testing.T) {
	const want = "not tested: the case does not set SecondProcess"
	if got := outcomeOf(t, adaptertest.SourceChecks(tcpSource("")), "keys are the same in a new process"); got.Skipped != want {
		t.Errorf("got %+v, want %q", got, want)
	}
}
