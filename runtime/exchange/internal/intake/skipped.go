package intake

import (
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

// allParts follows an unopened container's key in the key of a fate that skips all of its parts.
// Opening a mailbox can take hours, and the emails that arrive meanwhile must not be skipped.
const allParts = "/(all parts)"

// skippedAs returns the key of the fate that marks an item as skipped, or "".
func (t *fateTable) skippedAs(key string) string {
	if f := t.ofAnyNode(key); f != nil {
		if ledger.IsSkipped(f) {
			return key
		}
		return ""
	}
	container := key[:max(0, strings.LastIndexByte(key, '/'))]
	// A container that cannot be split is listed under its own key.
	for _, marker := range [...]string{container + allParts, key + allParts} {
		if ledger.IsSkipped(t.ofAnyNode(marker)) {
			return marker
		}
	}
	return ""
}

// Unskipped returns the listed items that the ledger does not know yet.
func (t *fateTable) Unskipped(listed []SourceItem) (unskipped []SourceItem) {
	for _, item := range listed {
		if t.ofAnyNode(item.Key) == nil && t.skippedAs(item.Key) == "" {
			unskipped = append(unskipped, item)
		}
	}
	return unskipped
}

// DescribeUnskipped counts and names the items that the location will deliver once it is released:
// those that the adapter does not list yet, and the listed ones that were not skipped.
func (m *Machine) DescribeUnskipped(listed []SourceItem) string {
	groups := m.Backlog.LeftOut()
	if late := m.Fates.Unskipped(listed); len(late) > 0 {
		g := apitypes.Left{Count: len(late), Reason: "added, changed or ready only after the first listing"}
		for _, item := range late[:min(len(late), maxLeftNames)] {
			g.Names = append(g.Names, item.Name)
		}
		groups = append(groups, g)
	}
	texts := make([]string, len(groups))
	for i, g := range groups {
		names := strings.Join(g.Names, ", ")
		if g.Count > len(g.Names) {
			names += ", ..."
		}
		texts[i] = fmt.Sprintf("%d (%s) %s", g.Count, names, g.Reason)
	}
	return strings.Join(texts, "; ")
}

// FateKey returns the key under which the item is adopted.
func (i SourceItem) FateKey() string {
	if i.Unopened {
		return i.Key + allParts
	}
	return i.Key
}

// addSkipped keeps the fate of a skipped item, which stays at its source whatever the settings are.
func (s *listing) addSkipped(key string) {
	s.itemsStay = true
	if !s.hasKey(key) {
		s.keys[key] = 0
	}
	if k := s.fates.byKey[key]; k != nil {
		k.absent = 0
	}
}
