package proof

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

// Destination has everything that a consumer has taken from one place.
type Destination struct {
	// Interrupted means that an outage can have cut off a send.
	Interrupted bool
	// Overwrites means that a file can replace another before the consumer takes it.
	Overwrites bool

	arrivals   []*Arrival
	byChecksum map[apitypes.Checksum][]*Arrival
	// appended is the file that ports append to.
	appended []byte
}

// Arrival is a message that a consumer has taken, or a line of a file that ports append to.
type Arrival struct {
	// Name is the end of a file's path, and empty for other messages.
	Name  string
	Items []string
	// Untracked means that a location with track: none may have sent it.
	Untracked bool

	end int // in Destination.appended
}

// Sum returns the checksum of content.
func Sum(content []byte) apitypes.Checksum {
	sum := sha256.Sum256(content)
	return apitypes.Checksum{Size: int64(len(content)), SHA256: hex.EncodeToString(sum[:])}
}

// Add records a message with the checksum of its exact bytes.
func (d *Destination) Add(a Arrival, sum apitypes.Checksum) {
	if d.byChecksum == nil {
		d.byChecksum = map[apitypes.Checksum][]*Arrival{}
	}
	d.arrivals = append(d.arrivals, &a)
	d.byChecksum[sum] = append(d.byChecksum[sum], &a)
}

// Append records the next line of the file that ports append to. A message may have several.
func (d *Destination) Append(a Arrival, line []byte) {
	d.appended = append(d.appended, line...)
	a.end = len(d.appended)
	d.arrivals = append(d.arrivals, &a)
}

// find returns the arrivals that consist of the bytes with a checksum.
func (d *Destination) find(sum apitypes.Checksum) []*Arrival {
	found := slices.Clone(d.byChecksum[sum])
	for i, last := range d.arrivals {
		start := last.end - int(sum.Size)
		if last.end == 0 || start < 0 || Sum(d.appended[start:last.end]) != sum {
			continue
		}
		for _, line := range d.arrivals[:i+1] {
			if line.end > start {
				found = append(found, line)
			}
		}
	}
	return found
}

// with returns the arrivals that contain any of the items.
func (d *Destination) with(items []string) []*Arrival {
	return slices.DeleteFunc(slices.Clone(d.arrivals), func(a *Arrival) bool {
		return !slices.ContainsFunc(a.Items, func(item string) bool { return slices.Contains(items, item) })
	})
}

// hasName accepts a missing name unless the destination answered: a consumer may have taken the
// file before a probe could see which name it got.
func (a *Arrival) hasName(r *apitypes.DeliveryReceipt) bool {
	return a.Name == "" || strings.HasSuffix("/"+r.Name, "/"+a.Name) || r.Name == "" && r.Evidence != apitypes.EvidenceAnswered
}

func (c *checker) checkReceipts(m *apitypes.Message, p *apitypes.PortOutcome) {
	for i := range p.Receipts {
		r := &p.Receipts[i]
		// The port may have changed before an interrupted send was confirmed.
		lacksDeployment := r.Deployment == 0 && r.Evidence == apitypes.EvidenceAnswered
		if r.At.IsZero() || r.Node == "" || lacksDeployment || r.Evidence == "" {
			c.report(FalseReceipt, m, "has an incomplete receipt at %s: %+v", p.Port, *r)
		}
		if !c.ObservedAt.IsZero() && r.At.After(c.ObservedAt) {
			continue
		}
		if p.Batch == "" { // otherwise the batch's own message has the bytes that arrived
			c.checkBytes(m, p.Port, r)
		}
	}
}

func (c *checker) checkBytes(m *apitypes.Message, port string, r *apitypes.DeliveryReceipt) {
	destinations := c.observed(port, r.Deployment)
	if destinations == nil {
		return
	}
	var names []string
	matched, overwritten := false, false
	for _, d := range destinations {
		overwritten = overwritten || d.Overwrites && (c.names[r.Name] > 1 || c.list.Coverage.IsIncomplete())
		for _, a := range d.find(r.Body()) {
			names = append(names, a.Name)
			if a.hasName(r) {
				c.proven[a], matched = true, true
			}
		}
	}
	switch {
	case matched, overwritten:
	case names != nil:
		c.report(FalseReceipt, m, "has a receipt at %s for the name %q, but arrived as %q", port, r.Name, names)
	default:
		c.report(FalseReceipt, m, "has a receipt at %s for bytes that did not arrive: %+v", port, *r)
	}
}

// checkArrivalsHaveReceipts excuses only a send that was cut off, and that the history admits to.
func (c *checker) checkArrivalsHaveReceipts() {
	if c.Busy {
		return
	}
	excused := map[*Arrival]bool{}
	c.eachPort(func(m *apitypes.Message, p *apitypes.PortOutcome) {
		repeated := slices.ContainsFunc(p.Receipts, func(r apitypes.DeliveryReceipt) bool { return r.Repeat })
		admitted := repeated || p.Outcome == apitypes.OutcomeUnknown || p.Outcome == apitypes.OutcomeReplaced
		if !admitted || !c.mayBeInDoubt(p.Port) {
			return
		}
		items := c.ItemsOf(m)
		for _, d := range c.observed(p.Port, 0) {
			arrivals := d.arrivals
			if items != nil {
				arrivals = d.with(items)
			}
			for _, a := range arrivals {
				excused[a] = true
			}
		}
	})
	for _, name := range slices.Sorted(maps.Keys(c.Destinations)) {
		for _, a := range c.Destinations[name].arrivals {
			if !c.proven[a] && !excused[a] && !a.Untracked {
				c.report(Unproven, nil, "%v arrived at %s as %q, but the history has no receipt and claims to be complete", a.Items, name, a.Name)
			}
		}
	}
}
