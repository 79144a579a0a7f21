package main

import (
	"fmt"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
)

// render shows what the release does with each location's items.
func (r *locationRelease) render(p *page, previews []api.ReleasePreview, limit int) {
	if len(previews) == 0 {
		p.linef(plain, "%s", r.noneHeld())
	}
	for _, v := range previews {
		var rows [][]cell
		for _, item := range v.Items[:min(len(v.Items), limit)] {
			size := ""
			if item.Size >= 0 {
				size = formatBytes(item.Size)
			}
			rows = append(rows, []cell{{text: item.Name}, {text: size}, r.actionFor(item)})
		}
		title := v.Location + ": " + r.summaryOf(&v)
		if v.Unlisted {
			p.WriteByte('\n')
			p.linef(plain, "%s", title)
			continue
		}
		p.section(title, []string{"ITEM", "SIZE", "ACTION"}, rows)
		if more := v.Count - len(rows); more > 0 {
			p.linef(dim, "and %d more; --dry-run lists up to %d", more, api.MaxReleaseItems)
		}
		for _, left := range v.LeftOut {
			p.linef(warn, "Not included, and sent when ready: %s such as %s (%s)", plural(left.Count, "file"), strings.Join(left.Names, ", "), left.Reason)
		}
	}
}

func (r *locationRelease) noneHeld() string {
	if r.usesStopTime() {
		return "No locations are held by a restore"
	}
	return "No locations are held"
}

func (r *locationRelease) summaryOf(v *api.ReleasePreview) string {
	fresh := plural(v.Count-v.InDoubt, "item")
	switch {
	case v.Unlisted && r.as == asDelivered:
		return "its source cannot be listed, so it stays held"
	case v.Unlisted:
		return "its source cannot be listed; older messages are checked first, and new ones are sent"
	case r.as == asNew:
		return plural(v.Count, "item") + " to send"
	case !r.usesStopTime():
		return fmt.Sprintf("%s to treat as delivered, %d of them to suspend", plural(v.Count, "item"), v.Removed)
	case r.as == asDelivered:
		return fmt.Sprintf("%s to send, %d to treat as delivered", fresh, v.InDoubt)
	}
	return fmt.Sprintf("%s to send, %d to check first, %d to leave alone", fresh, v.InDoubt, v.Unaffected)
}

func (r *locationRelease) actionFor(item api.ReleaseItem) cell {
	isNew := r.usesStopTime() && !item.InDoubt
	unsent := r.as == asDelivered && !isNew
	switch {
	case unsent && item.Kept:
		return cell{text: "leave alone"}
	case unsent:
		return cell{"suspend", warn}
	case item.InDoubt:
		return cell{"check first", warn}
	}
	return cell{text: "send"}
}

// countUnsent returns the number of items that --as delivered keeps from being sent.
func (r *locationRelease) countUnsent(previews []api.ReleasePreview) (n int) {
	if !r.usesStopTime() {
		return countItems(previews)
	}
	for i := range previews {
		n += previews[i].InDoubt
	}
	return n
}
