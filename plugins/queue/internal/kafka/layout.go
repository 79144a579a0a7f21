package kafka

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// batchLayout records how the records after a partition's committed offset are grouped into
// messages. It is stored in that offset's metadata, because the grouping depends on arrival
// times and on settings that can change.
//
// Invariant: a message is offered only after the broker has stored a layout that covers it.
// Every later consumer of the partition therefore groups the records the same way, so the
// message keeps its key and its recorded fate. Single-record messages offered while batching is
// off are not listed individually; they are the first Alone records after the layout.
type batchLayout struct {
	Version int `json:"fairlead"`
	// Until is the offset after the last grouped record. Earlier records that are in no batch
	// are single-record messages.
	Until int64 `json:"until"`
	// Alone is the number of records after Until that must also stay single-record messages,
	// because they may already have been offered that way.
	Alone   int        `json:"alone,omitempty"`
	Batches []batchRun `json:"batches,omitempty"`
	// Rewound is when a location last found the offset missing or reset, in Unix milliseconds. It is
	// stored so that the partition's next consumer continues a replay.
	Rewound int64 `json:"rewound,omitempty"`
}

// batchRun holds consecutive batches that use the same separator and format.
type batchRun struct {
	Separator string     `json:"separator"`
	Format    string     `json:"format,omitempty"`
	Ranges    [][3]int64 `json:"ranges"` // first offset, last offset, time of the first record
}

// batch identifies a message made of several records.
type batch struct {
	first, last int64
	// time is the first record's timestamp in milliseconds. It detects a recreated topic.
	time      int64
	separator string
	format    string // as in Batch
}

const (
	// layoutVersion 2 adds formats. A layout without them keeps version 1, which earlier releases read.
	layoutVersion, plainLayoutVersion = 2, 1
	// aloneLimit is the maximum number of records that a location holds at a time.
	aloneLimit = 1024
	// batchLimit is the maximum number of batches held at a time. It keeps the layout under
	// 4,096 bytes, the default of offset.metadata.max.bytes.
	batchLimit = 64
	// MaxSeparator is the maximum length of a separator, in bytes.
	MaxSeparator = 16
)

func newLayout(until int64, alone int, batches []batch) batchLayout {
	o := batchLayout{Version: plainLayoutVersion, Until: until, Alone: alone}
	for _, b := range batches {
		if n := len(o.Batches); n == 0 || o.Batches[n-1].Separator != b.separator || o.Batches[n-1].Format != b.format {
			o.Batches = append(o.Batches, batchRun{Separator: b.separator, Format: b.format})
		}
		if b.format != "" {
			o.Version = layoutVersion
		}
		same := &o.Batches[len(o.Batches)-1]
		same.Ranges = append(same.Ranges, [3]int64{b.first, b.last, b.time})
	}
	return o
}

func (o batchLayout) batches() (all []batch) {
	for _, same := range o.Batches {
		for _, r := range same.Ranges {
			all = append(all, batch{first: r[0], last: r[1], time: r[2], separator: same.Separator, format: same.Format})
		}
	}
	return all
}

func (o batchLayout) String() string {
	var b strings.Builder
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(o) // cannot fail for this type
	return strings.TrimSuffix(b.String(), "\n")
}

// parseLayout parses the layout in a committed offset's metadata. Metadata in any other format
// was written by an earlier release with batching off, or by another program.
func parseLayout(metadata string) (batchLayout, error) {
	unknown := batchLayout{Alone: aloneLimit}
	if !strings.HasPrefix(metadata, `{"fairlead":`) {
		return unknown, nil
	}
	var o batchLayout
	d := json.NewDecoder(bytes.NewReader([]byte(metadata)))
	err := d.Decode(&o)
	switch {
	case err == nil && o.Version != layoutVersion && o.Version != plainLayoutVersion:
		return unknown, fmt.Errorf("the group's offsets use batch format version %d, but this node supports up to version %d; upgrade the adapter", o.Version, layoutVersion)
	case err == nil:
		err = o.check()
	}
	if err != nil {
		return unknown, fmt.Errorf("metadata of the group's offsets: %w", err)
	}
	return o, nil
}

func (o batchLayout) check() error {
	next := int64(0)
	for _, b := range o.batches() {
		if b.first < next || b.last < b.first || b.separator == "" {
			return errors.New("batches are out of order")
		}
		if b.format != "" && b.format != FormatRecords {
			return fmt.Errorf("unknown batch format %.20q", b.format)
		}
		next = b.last + 1
	}
	if next > o.Until || o.Alone < 0 {
		return errors.New("batches extend past the end of the layout")
	}
	return nil
}
