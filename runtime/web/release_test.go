package web

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// restoredCluster has a location that a restore has put on hold.
type restoredCluster struct{ *cluster }

func (c restoredCluster) Status(ctx context.Context) (*api.Status, error) {
	s, err := c.cluster.Status(ctx)
	if err == nil {
		s.ReceiveLocations[0].State = "stopped"
	}
	return s, err
}

func (restoredCluster) PreviewRelease(context.Context, string) (*api.ReleasePreview, error) {
	return &api.ReleasePreview{Restored: true}, nil
}

func (c restoredCluster) PlanRelease(ctx context.Context, name string, _ time.Time) (*api.ReleasePreview, error) {
	return c.PreviewRelease(ctx, name)
}

func (c restoredCluster) Release(_ context.Context, name string, r apitypes.ReleaseRequest) (*api.LocationStatus, error) {
	c.note("%s %d", name, r.StoppedAt.UnixMilli())
	return &api.LocationStatus{}, nil
}

func TestReleaseSendsTheStopTimeInBrowser(t *testing.T) {
	b, c := chromium.Start(t), restoredCluster{newCluster(1)}
	b.Open(serveBackend(t, c) + "/locations/orders")
	b.Run(`globalThis.field = () => document.querySelector("#stopped-at");
		field().value = "2026-03-29T14:05";
		field().dispatchEvent(new Event("input", {bubbles: true}))`)
	awaitUpdate(b)
	b.Run(`field().form.querySelector("button").click()`)
	b.Await("notice.textContent.startsWith('Done')")
	want := fmt.Sprint(b.Run(`"orders " + new Date(2026, 2, 29, 14, 5, 59, 999).getTime()`))
	if got := c.given(); !slices.Equal(got, []string{want}) {
		t.Errorf("got %q, want %q", got, want)
	}
}
