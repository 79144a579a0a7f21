package journal

import (
	"bytes"
	"encoding/binary"
	"io"
	"slices"
	"sync"

	"github.com/klauspost/compress/flate"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
)

// maxRecordBytes limits a block's records once they are decompressed.
const maxRecordBytes = 256 << 20

// block is a decoded journalpb.Block. Its records are in the order of their indexes.
type block struct {
	summary *journalpb.Summary
	records []Stored
}

// newBlock returns the block of a span. It skips the records that it cannot decode, as every node does.
func newBlock(span *journalpb.Span, records []Stored, exemptions []*journalpb.Exemption) *block {
	b := &block{summary: &journalpb.Summary{Spans: []*journalpb.Span{span}}}
	exemptions = slices.Clone(exemptions)
	for _, r := range records {
		if r.Index <= span.GetAfter() || r.Index > span.GetThrough() {
			continue
		}
		r.Record = &journalpb.Record{}
		if r.UnmarshalVT(r.raw) != nil {
			continue
		}
		if e := r.GetExemption(); e != nil {
			exemptions = append(exemptions, e)
		}
		b.summary.EarliestNs = earlier(b.summary.EarliestNs, r.GetAtNs())
		b.summary.LatestNs = max(b.summary.LatestNs, r.GetAtNs())
		b.records = append(b.records, r)
	}
	b.summary.Exemptions = joinExemptions(exemptions)
	return b
}

func (b *block) span() *journalpb.Span { return b.summary.Spans[0] }

var compressors = sync.Pool{New: func() any {
	w, _ := flate.NewWriter(nil, flate.BestSpeed) // the level is valid
	return w
}}

// encode returns the block's frame.
func (b *block) encode() []byte {
	size := 0
	for _, r := range b.records {
		size += len(r.raw) + binary.MaxVarintLen32
	}
	plain := make([]byte, 0, size)
	var previous uint64
	for _, r := range b.records {
		plain = binary.AppendUvarint(plain, r.Index-previous)
		plain = binary.AppendUvarint(plain, uint64(len(r.raw)))
		plain = append(plain, r.raw...)
		previous = r.Index
	}
	var compressed bytes.Buffer
	if len(plain) > 0 {
		w := compressors.Get().(*flate.Writer)
		defer compressors.Put(w)
		w.Reset(&compressed)
		_, _ = w.Write(plain) // a buffer cannot fail
		_ = w.Close()
	}
	return appendFrame(nil, &journalpb.Block{Summary: b.summary, Records: compressed.Bytes()})
}

// readBlock decodes the next frame, and returns its size. The error is io.EOF if there is none.
func readBlock(r io.Reader) (_ *block, size int64, err error) {
	stored := &journalpb.Block{}
	if size, err = readFrame(r, stored); err != nil {
		return nil, 0, err
	}
	if len(stored.GetSummary().GetSpans()) != 1 {
		return nil, 0, ErrDamaged
	}
	span := stored.Summary.Spans[0]
	records, err := splitRecords(span.GetCluster(), stored.GetRecords())
	if err != nil {
		return nil, 0, err
	}
	return newBlock(span, records, stored.Summary.Exemptions), size, nil
}

func splitRecords(cluster string, compressed []byte) (records []Stored, _ error) {
	if len(compressed) == 0 {
		return nil, nil
	}
	plain, err := io.ReadAll(io.LimitReader(flate.NewReader(bytes.NewReader(compressed)), maxRecordBytes+1))
	if err != nil || len(plain) > maxRecordBytes {
		return nil, ErrDamaged
	}
	at := Position{Cluster: cluster}
	for rest := bytes.NewBuffer(plain); rest.Len() > 0; {
		step, stepErr := binary.ReadUvarint(rest)
		length, lengthErr := binary.ReadUvarint(rest)
		if stepErr != nil || lengthErr != nil || length > uint64(rest.Len()) {
			return nil, ErrDamaged
		}
		at.Index += step
		records = append(records, Stored{Position: at, raw: rest.Next(int(length))})
	}
	return records, nil
}
