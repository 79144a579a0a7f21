package chains

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/planning"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func TestLocationReportsAMessageThatKeepsWaiting(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		s, p := newSet(t)
		close(p.proceed)
		location := &planning.Steps{Endpoint: "in", Own: true, Receive: true, Fingerprint: "in"}
		s.Plan([]*planning.Steps{location})
		run := func(id, wait, want string) {
			t.Helper()
			m := &exchange.Message{Id: id, Context: map[string]string{"wait": wait}, Parts: []*adapterpb.Part{{}}}
			if _, err := s.Pipeline(location).Run(t.Context(), m, pipeline.Options{MaxBytes: 1 << 20}); (err != nil) != (wait != "") {
				t.Fatalf("got error %v", err)
			}
			if got := s.Health()[0]; got.Wait != want || got.Error != "" {
				t.Errorf("got %+v, want the wait %q", got, want)
			}
		}
		const reason = "step 1 (pass): the server is down"
		run("a", "yes", "")
		time.Sleep(reportWaitAfter)
		run("b", "yes", "")
		run("a", "yes", reason)
		run("c", "", reason)
		run("a", "", "")
		time.Sleep(reportWaitAfter)
		run("b", "yes", reason)
		time.Sleep(forgetWaitAfter + time.Second) // b has gone back to its source
		run("c", "", "")
	})
}
