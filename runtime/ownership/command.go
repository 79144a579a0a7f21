package ownership

import (
	"time"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// stamp sets the command's proposal time, which is shown in events.
func stamp(c *pb.Command) *pb.Command {
	c.AtMs = time.Now().UnixMilli()
	return c
}
