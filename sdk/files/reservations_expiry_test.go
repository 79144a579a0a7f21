package files

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestAbandonedReservationExpires(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		k := &sink{port: &port{}}
		s := &staged{id: "first", names: NamesShort}
		if err := k.reserve(s); err != nil {
			t.Fatal(err)
		}
		// Another message holds the name, as after a collision.
		k.reserved.update(shortNames(s)[0], func(held *reservation) { held.id = "other" })
		time.Sleep(3*time.Hour - time.Second)
		if err := k.reserve(s); !sdk.IsBusy(err) {
			t.Errorf("before the limit: got %v, want a busy error", err)
		}
		time.Sleep(time.Second)
		if err := k.reserve(s); err != nil {
			t.Errorf("after the limit: %v", err)
		}
	})
}
