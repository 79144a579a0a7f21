package journal

import (
	"slices"
	"time"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
)

const (
	// blockBytes is the size of the records at which a block is written without further delay.
	blockBytes = 256 << 10
	// maxTailBytes limits the records that wait for the disk. The oldest then become a missing span.
	maxTailBytes = 32 << 20
	// runBytes is what a run counts toward that limit without its records.
	runBytes = 256
)

// Entry is a ledger entry that a node has applied.
type Entry struct {
	Position
	// After is the index of the previous entry that the node's ledger reflects.
	After uint64
	AtMs  int64
	// Records are the results of [Encode].
	Records [][]byte
	// Partial means that some node may deliver without writing records.
	Partial bool
}

// run is a block that is not written yet. Its records are not decoded.
type run struct {
	cluster        string
	after, through uint64
	startMs, endMs int64
	// partial is the period of the partial entries, or nil. It is replaced, never modified.
	partial *journalpb.Exemption
	records []Stored
	bytes   int
	// sealed means that the run takes no more entries, and may be written.
	sealed bool
}

func (r *run) span() *journalpb.Span {
	return &journalpb.Span{Cluster: r.cluster, After: r.after, Through: r.through, StartMs: r.startMs, EndMs: r.endMs}
}

func (r *run) block() *block {
	var exemptions []*journalpb.Exemption
	if r.partial != nil {
		exemptions = append(exemptions, r.partial)
	}
	return newBlock(r.span(), r.records, exemptions)
}

// tail has the entries that are not written yet, oldest first.
type tail struct {
	runs  []*run
	bytes int
}

// add reports whether a run is ready to be written.
func (t *tail) add(e Entry) (ready bool) {
	var r *run
	if len(t.runs) > 0 {
		r = t.runs[len(t.runs)-1]
	}
	continues := r != nil && r.cluster == e.Cluster && r.through == e.After
	if !continues || r.sealed {
		t.seal()
		r = &run{cluster: e.Cluster, after: e.After, bytes: runBytes}
		t.runs = append(t.runs, r)
		t.bytes += runBytes
	}
	r.through = e.Index
	r.startMs = earlier(r.startMs, e.AtMs)
	r.endMs = max(r.endMs, e.AtMs)
	if e.Partial {
		r.partial = &journalpb.Exemption{Reason: journalpb.Exemption_EARLIER_RELEASE, FromMs: earlier(r.partial.GetFromMs(), e.AtMs), ToMs: r.endMs + 1}
	}
	for _, raw := range e.Records {
		r.records = append(r.records, Stored{Position: e.Position, raw: raw})
		r.bytes += len(raw)
		t.bytes += len(raw)
	}
	r.sealed = r.bytes >= blockBytes
	for t.bytes > maxTailBytes && len(t.runs) > 1 {
		t.remove(t.runs[0])
	}
	return t.runs[0].sealed
}

func (t *tail) seal() {
	if len(t.runs) > 0 {
		t.runs[len(t.runs)-1].sealed = true
	}
}

// sealIfDue seals the last run unless it is empty and recent. An idle cluster then writes little.
func (t *tail) sealIfDue() {
	if len(t.runs) == 0 {
		return
	}
	r := t.runs[len(t.runs)-1]
	r.sealed = r.sealed || len(r.records) > 0 || r.endMs-r.startMs > time.Hour.Milliseconds()
}

// next returns the oldest run if it may be written, or nil.
func (t *tail) next() *run {
	if len(t.runs) == 0 || !t.runs[0].sealed {
		return nil
	}
	return t.runs[0]
}

func (t *tail) remove(r *run) {
	if i := slices.Index(t.runs, r); i >= 0 {
		t.runs = slices.Delete(t.runs, i, i+1)
		t.bytes -= r.bytes
	}
}

// copies returns the runs as they are now.
func (t *tail) copies() (runs []run) {
	for _, r := range t.runs {
		runs = append(runs, *r)
	}
	return runs
}
