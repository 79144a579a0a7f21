package ledger

import (
	"slices"
	"strings"
	"unique"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// maxInterned is the maximum number of lists that an interner caches.
const maxInterned = 1000

// interner deduplicates port lists, so that a million fates with the same ports share one slice.
type interner map[string][]string // keyed by the joined port names, which cannot contain the separator

// intern makes a new fate share memory with equal values in earlier fates.
func (c interner) intern(f *pb.Fate) {
	f.Pending = c.list(f.Pending)
	f.Delivered = c.list(f.Delivered)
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
