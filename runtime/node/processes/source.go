package processes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/runtime/host"
	"github.com/fairlead-io/fairlead/runtime/ledger"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/node/internal/inheritance"
)

// confirmWithin is the timeout for committing a source's resolved identity.
const confirmWithin = 5 * time.Second

// errOtherSource holds a location whose references now resolve to a different source.
var errOtherSource = errors.New("the references in its endpoint now resolve to a different server or account, whose items are unknown: if it is the same source, set `source:` to the identity shown by `fairlead location show`; otherwise, set it to a new name")

// holdsLocation reports whether an error of confirmSource lasts until a user changes the location.
func holdsLocation(err error) bool {
	return errors.Is(err, errOtherSource) || errors.Is(err, inheritance.ErrOtherApplication)
}

// confirmSource compares a source's resolved identity with the one that earlier owners saw. The
// first owner records it.
func (l *Launcher) confirmSource(ctx context.Context, h Handler, binary handler.Binary, e host.Endpoint, resolved []byte) error {
	if e.Source != "" || !strings.Contains(binary.Source(e.Properties), "${") {
		return nil
	}
	var properties map[string]any
	if err := json.Unmarshal(resolved, &properties); err != nil {
		return fmt.Errorf("endpoint of %s: %w", e.Name, err)
	}
	identity := binary.Source(properties)
	var err error
	var record string
	var was, is, unmarked []byte
	known := false
	l.cfg.Ledger.View(func(s *pb.State) {
		record = ledger.RecordOf(s, e.Name)
		r := s.GetRecords()[record]
		was, known = r.GetResolved(), r != nil
		if known {
			is, err = inheritance.Resolved(s, record, identity, binary.Listens())
			unmarked, _ = inheritance.Resolved(s, record, binary.UnmarkedSource(properties), binary.Listens())
		}
	})
	switch {
	case !known: // some nodes run a version that does not track sources
		return nil
	case err != nil:
		return err
	case slices.Equal(was, is):
		return nil
	case len(was) > 0 && slices.Equal(was, unmarked): // recorded by a version of the adapter without source tags
		return nil
	case len(was) > 0:
		return errOtherSource
	}
	ctx, cancel := context.WithTimeout(ctx, confirmWithin)
	defer cancel()
	err = l.cfg.Peers.ProposeAndApply(ctx, &pb.Command{Kind: &pb.Command_ConfirmSource{ConfirmSource: &pb.ConfirmSource{
		Group: h.Tenure.Group, Incarnation: h.Tenure.Incarnation, Epoch: h.Tenure.Epoch, Record: record, Resolved: is,
	}}})
	if errors.Is(err, ledger.ErrIllegal) {
		return errOtherSource
	}
	if err != nil {
		return err
	}
	now := record
	l.cfg.Ledger.View(func(s *pb.State) { now = ledger.RecordOf(s, e.Name) })
	if now != record {
		return errors.New("it is the same source as before; the location restarts with its earlier delivery records")
	}
	return nil
}
