package journal

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/fairlead-io/fairlead/internal/journal/journalpb"
)

// In a backup, an export precedes the ledgerpb.Backup as repetitions of a field that the message does
// not have. Earlier releases therefore skip it, and restore the rest.
var dumpTag = protowire.AppendTag(nil, 105, protowire.BytesType)

// DumpWriter frames an export for a backup.
type DumpWriter struct{ W io.Writer }

func (d DumpWriter) Write(p []byte) (int, error) {
	for chunk := range slices.Chunk(p, chunkBytes) {
		if _, err := d.W.Write(protowire.AppendBytes(slices.Clone(dumpTag), chunk)); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

// DumpReader returns what a [DumpWriter] was given. At its end, r is at the data that follows.
func DumpReader(r *bufio.Reader) io.Reader {
	return &chunkReader{next: func() ([]byte, error) {
		tag, err := r.Peek(len(dumpTag))
		if err != nil {
			return nil, err
		}
		if !slices.Equal(tag, dumpTag) {
			return nil, io.EOF
		}
		_, _ = r.Discard(len(dumpTag)) // it is buffered
		size, err := binary.ReadUvarint(r)
		if err != nil || size > chunkBytes {
			return nil, ErrDamaged
		}
		chunk := make([]byte, size)
		_, err = io.ReadFull(r, chunk)
		return chunk, asDamage(err)
	}}
}

// Verify checks an export against its checksums, and returns its summary. That is nil if the export is empty.
func Verify(r io.Reader) (summary *journalpb.Summary, _ error) {
	for {
		b := &journalpb.Block{}
		if _, err := readFrame(r, b); errors.Is(err, io.EOF) {
			return summary, nil
		} else if err != nil {
			return nil, fmt.Errorf("read the journal: %w", err)
		}
		summary = combine(summary, b.GetSummary())
	}
}
