package kafka

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/fairlead-io/fairlead/internal/contract/logins"
	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

func TestConnectedClientPausesItsOwnLogins(t *testing.T) {
	t.Setenv("FAIRLEAD_LOGINS", t.TempDir())
	k, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(1, "orders"), kfake.EnableSASL(), kfake.Superuser(Plain, "edi", "secret"))
	if err != nil {
		t.Fatal(err)
	}
	defer k.Close()
	servers := mq.Servers{Addresses: k.ListenAddrs(), Timeout: time.Minute}
	c, err := newBroker(Config{Servers: servers, User: "edi", Password: "secret", Mechanism: Plain}).client(t.Context(), "orders")
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var refusals atomic.Int32
	k.ControlKey(int16(kmsg.SASLAuthenticate), func(r kmsg.Request) (kmsg.Response, error, bool) {
		k.KeepControl()
		refusals.Add(1)
		answer := r.ResponseKind().(*kmsg.SASLAuthenticateResponse)
		answer.ErrorCode = kerr.SaslAuthenticationFailed.Code
		return answer, nil, true
	})
	for range 5 { // a fetch needs a connection of its own
		_, err = c.SeedBrokers()[0].Request(t.Context(), kmsg.NewPtrFetchRequest())
	}
	if got := refusals.Load(); got != 1 || !logins.IsRefused(err) {
		t.Errorf("got %d failed logins and the error %v, want 1 and a pause", got, err)
	}
}
