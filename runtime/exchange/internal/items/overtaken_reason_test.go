package items

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

func TestOvertakenVersionIsNotSaidToResume(t *testing.T) {
	why := OvertakenReason(&pb.Fate{State: pb.Fate_INTENDED, KeptOn: "node-a"})
	if why.Code != reasons.Stranded || why.Subject != "node-a" || !strings.Contains(why.Text, "does not resume automatically") {
		t.Errorf("got %+v", why)
	}
}
