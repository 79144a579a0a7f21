package listener

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

func TestConformance(t *testing.T) {
	adaptertest.Listener(t, adaptertest.ListenerCase{Adapter: testAdapter(), New: func(testing.TB) adaptertest.ListenerFixture {
		r := newRig(t)
		send := func(ctx context.Context, content io.Reader, _ int64) error {
			request, _ := http.NewRequestWithContext(ctx, http.MethodPost, r.url+"/in", content)
			request.Close = true
			if got := resultOf(r.client.Do(request)); got.status != http.StatusAccepted {
				return fmt.Errorf("got %+v", got)
			}
			return nil
		}
		return adaptertest.ListenerFixture{Properties: r.endpoint("in", nil).Properties, Send: send}
	}})
}

func TestRequestsNameTheOrderThatTheyKeep(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		method      string
		callerOrder bool
		record      string
	}{{"POST", false, ""}, {"PUT", false, "/in"}, {"POST", true, ""}, {"PUT", true, ""}} {
		r := start(t, tree{"methods": []string{c.method}, "caller_order": c.callerOrder})
		r.dial(strings.Replace(emptyPost, "POST", c.method, 1))
		if got, _ := r.accept("in"); got.Record != c.record || (got.Feed != "") != c.callerOrder {
			t.Errorf("%+v: got record %q and feed %q", c, got.Record, got.Feed)
		}
	}
}
