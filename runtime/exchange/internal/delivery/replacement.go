package delivery

import (
	"context"
	"fmt"

	"github.com/fairlead-io/fairlead/runtime/exchange/internal/items"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// reasonPrefixEdited starts the reason of a file that was edited after some of its parts were delivered.
const reasonPrefixEdited = "this file replaces message "

// path returns the hash by which a replacement of the item is recognized, or 0 if there can be none.
func (d *Delivery) path() uint64 {
	if !d.origin.Retains() {
		return 0
	}
	return items.PathHash(d.journal.item.GetContext())
}

// partlyDelivered returns the replica's fate of another, partly delivered file with an item's path, or nil.
func (s *Fates) partlyDelivered(itemKey string, path uint64) *pb.Fate {
	if s.Suspended != nil && s.Suspended(s.Record) == 0 {
		return nil
	}
	for key, f := range s.All(s.Record) {
		if f.GetSuspensions() == 0 || key == itemKey {
			continue
		}
		p, open := f.PartsWithoutOpen()
		if p.GetPath() != path {
			continue
		}
		unfinished := open > 0 || p.GetNext() < p.GetCount()
		if unfinished && items.IsPartlySent(f) {
			return f
		}
	}
	return nil
}

// checkReplacement suspends a new file that replaces a partly delivered one. Its parts have new IDs,
// so no destination could recognize those that it already has. Once an operator has resumed the
// file, the possible duplicates are reported instead.
func (d *Delivery) checkReplacement(ctx context.Context) error {
	path := d.path()
	if path == 0 || d.steps.parts.count == 0 {
		return nil
	}
	was := d.cfg.Source.PartlyDelivered(d.journal.key(), path)
	if was == nil && d.cfg.Shared { // another node may have suspended it
		was = d.cfg.Fates.partlyDelivered(d.journal.key(), path)
	}
	if was == nil {
		return nil
	}
	parts := was.GetParts()
	text := reasonPrefixEdited + fmt.Sprintf("%s, of which %d of %d parts are finished", was.GetMessageId(), parts.Finished(), parts.GetCount())
	if d.fate.current() == nil {
		return d.suspendFor(ctx, text+"; resume this message to send all of its parts, including any that were already delivered, "+
			"or submit only the missing parts under another file name and discard this message; in both cases, discard the earlier message if it is still suspended")
	}
	ports := d.fate.current().GetPending()
	if len(ports) == 0 {
		var err error
		ports, err = d.cfg.Router.portsOfParts(d.steps.parts)
		if err != nil {
			return err
		}
	}
	for _, port := range ports {
		if err := d.fate.report(ctx, "possible-duplicate", port, text+"; sending all parts because an operator resumed it"); err != nil {
			return err
		}
	}
	return nil
}
