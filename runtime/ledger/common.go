package ledger

import (
	"slices"
	"strings"
	"unique"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// maxInterned bounds the lists that common remembers.
const maxInterned = 1000

// interner remembers lists of ports, so that a million fates with the same ports share one list.
type interner map[string][]string // by the ports' names, which cannot contain the separator

// intern replaces values of a new fate by equal values of earlier fates.
func (c interner) intern(f *pb.Fate) {
	f.Pending, f.Delivered = c.list(f.Pending), c.list(f.Delivered)
	if f.Reason != "" {
		f.Reason = unique.Make(f.Reason).Value()
	}
	if f.KeptOn != "" {
		f.KeptOn = unique.Make(f.KeptOn).Value()
	}
	if f.State == pb.Fate_SUSPENDED {
		f.PackDetails()
	}
}

func (c interner) list(ports []string) []string {
	if len(ports) == 0 {
		return nil
	}
	key := ports[0]
	if len(ports) > 1 {
		key = strings.Join(ports, "\x00")
	}
	if known, ok := c[key]; ok {
		return known
	}
	if len(c) >= maxInterned {
		clear(c)
	}
	c[key] = slices.Clip(ports)
	return c[key]
}
