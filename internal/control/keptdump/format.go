package keptdump

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
)

// An item is a begin record, any number of data records, and an end record. It lacks the end record if
// its node failed while sending it.
const (
	beginField protowire.Number = 102
	dataField  protowire.Number = 103
	endField   protowire.Number = 104
	tagSize                     = 2

	maxRecord = 1 << 20
)

// Item describes an item in a dump.
type Item struct {
	Record string `json:"record"`
	Key    string `json:"key"`
	// Fate is the key of the item's fate in the backup's ledger, or "" if it has none yet.
	Fate string `json:"fate,omitempty"`
}

// Index is the set of fates that have content in a dump.
type Index map[[2]string]bool

func (x Index) add(item Item) { x[[2]string{item.Record, cmp.Or(item.Fate, item.Key)}] = true }

// Has reports whether the dump has content for a fate.
func (x Index) Has(record, key string) bool { return x[[2]string{record, key}] }

// Lacking counts, by node, the undelivered messages whose only copy is on that node and not in the dump.
func (x Index) Lacking(s *pb.State) map[string]int {
	counts := map[string]int{}
	for record, l := range s.GetLocations() {
		for key, f := range l.GetFates() {
			if node := neededDisk(f); node != "" && !x.Has(record, key) {
				counts[node]++
			}
		}
	}
	return counts
}

// neededDisk returns the node that has the only copy of an undelivered message or of a response to it.
func neededDisk(f *pb.Fate) string {
	if f.GetState() != pb.Fate_INTENDED && f.GetState() != pb.Fate_SUSPENDED {
		return ""
	}
	node := f.GetKeptOn()
	for inner := range f.Tree() { // OnlyOn also names the node of a response that is finished
		for _, r := range inner.Results() {
			node = cmp.Or(node, r.GetKeptOn())
		}
	}
	return node
}

// writer writes records. After a failure, it does nothing.
type writer struct {
	w   io.Writer
	err error
}

func (w *writer) record(field protowire.Number, data []byte) {
	if w.err == nil {
		_, w.err = w.w.Write(protowire.AppendBytes(protowire.AppendTag(nil, field, protowire.BytesType), data))
	}
}

// Write adds data to the current item.
func (w *writer) Write(data []byte) (int, error) {
	for chunk := range slices.Chunk(data, maxRecord) {
		w.record(dataField, chunk)
	}
	return len(data), w.err
}

func (w *writer) item(item Item, export func(io.Writer) error) error {
	head, _ := json.Marshal(item) // never fails
	w.record(beginField, head)
	if err := export(w); err != nil {
		return err
	}
	w.record(endField, nil)
	return w.err
}

var errUnfinished = errors.New("the item was not copied completely")

// Read calls visit for each item, with the output of [kept.Hold.Export], and leaves r at the data that
// follows the dump. It ignores the error of visit for an unfinished item, which is not in the index.
func Read(r *bufio.Reader, visit func(Item, io.Reader) error) (Index, error) {
	index := Index{}
	for {
		if field, err := nextField(r); field != beginField {
			return index, err
		}
		head, err := readRecord(r)
		if err != nil {
			return nil, err
		}
		var item Item
		if err := json.Unmarshal(head, &item); err != nil {
			return nil, err
		}
		data := &itemReader{r: r}
		visitErr := visit(item, data)
		_, err = io.Copy(io.Discard, data)
		if errors.Is(err, errUnfinished) {
			continue
		}
		if err := cmp.Or(err, visitErr); err != nil {
			return nil, fmt.Errorf("stored item %q: %w", item.Key, err)
		}
		index.add(item)
	}
}

// itemReader reads the data records of one item.
type itemReader struct {
	r    *bufio.Reader
	data []byte
	err  error
}

func (i *itemReader) Read(p []byte) (int, error) {
	for len(i.data) == 0 {
		if i.err != nil {
			return 0, i.err
		}
		i.data, i.err = i.next()
	}
	n := copy(p, i.data)
	i.data = i.data[n:]
	return n, nil
}

func (i *itemReader) next() ([]byte, error) {
	switch field, err := nextField(i.r); field {
	case dataField:
		return readRecord(i.r)
	case endField:
		_, err := readRecord(i.r)
		return nil, cmp.Or(err, io.EOF)
	default:
		return nil, cmp.Or(err, errUnfinished)
	}
}

// nextField returns 0 at the end of the input.
func nextField(r *bufio.Reader) (protowire.Number, error) {
	tag, err := r.Peek(tagSize)
	if err != nil && !errors.Is(err, io.EOF) {
		return 0, err
	}
	field, _, _ := protowire.ConsumeTag(tag)
	return field, nil
}

func readRecord(r *bufio.Reader) ([]byte, error) {
	_, _ = r.Discard(tagSize) // nextField has buffered it
	size, err := binary.ReadUvarint(r)
	if err != nil {
		return nil, fmt.Errorf("read a record's size: %w", err)
	}
	if size > maxRecord {
		return nil, fmt.Errorf("a record has %d bytes; the limit is %d", size, maxRecord)
	}
	data := make([]byte, size)
	if _, err := io.ReadFull(r, data); err != nil {
		return nil, fmt.Errorf("read a record: %w", err)
	}
	return data, nil
}
