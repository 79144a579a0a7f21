package sdk

import (
	"context"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestOnlyADebuggedReadOutlastsItsTimeouts(t *testing.T) {
	for _, debug := range []bool{false, true} {
		race.Synctest(t, func(t *testing.T) {
			resumed := make(chan error, 1)
			f := listing("a")
			open := f.open
			f.open = func(ctx context.Context, it Item) (*Content, error) {
				resumed <- sleep(ctx, readTimeout+time.Minute)
				return open(ctx, it)
			}
			r := newSideOf(t, f.adapter(), &adapterpb.Configure{Debug: debug, Endpoints: []*adapterpb.Endpoint{
				{Name: "in", Receive: true, Properties: []byte("{}")},
			}})
			r.lease(2 * readTimeout)
			r.poll()
			r.take("a")
			if err := <-resumed; (err == nil) != debug {
				t.Errorf("with debug=%t, the read resumed with %v", debug, err)
			}
			r.end()
		})
	}
}
