package inheritance

import (
	"errors"
	"fmt"
	"slices"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// ErrOtherApplication means that a location must wait until a deployment decides on the records of
// another application.
var ErrOtherApplication = errors.New("the references in its endpoint resolve to the source of another application's removed location")

// Resolved returns the hash to confirm for a record, given its source's identity with the references
// resolved. A deployment could not compare that identity, and its owner cannot check anyone's rights,
// so the hash never makes the ledger pass on a record of another application.
func Resolved(s *pb.State, key, identity string, listens bool) ([]byte, error) {
	r := s.GetRecords()[key]
	application := appname.Of(r.GetLocation())
	plain := ledger.Resolved(identity)
	if len(r.GetResolved()) > 0 {
		return confirmedHash(r, identity), nil
	}
	other := ledger.RecordResolvingTo(s, key, plain)
	was := s.GetRecords()[other]
	switch {
	case was == nil || appname.Of(was.GetLocation()) == application:
		return plain, nil
	case listens || !hasItems(s, other):
		return ledger.Resolved(scope(application, 1) + identity), nil
	}
	return nil, fmt.Errorf("%w, %s: to take over its records, set `source:` to %q; otherwise, set it to a new name",
		ErrOtherApplication, fullName(was.GetLocation()), was.GetSource())
}

// confirmedHash hashes an identity in the way that the record's first owner did.
func confirmedHash(r *pb.Record, identity string) []byte {
	for _, name := range append([]string{r.GetLocation()}, r.GetNames()...) {
		if scoped := ledger.Resolved(scope(appname.Of(name), 1) + identity); slices.Equal(scoped, r.GetResolved()) {
			return scoped
		}
	}
	return ledger.Resolved(identity)
}
