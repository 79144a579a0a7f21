package sdk

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/spooldir"
)

func TestBufferStaysWithinTheSpoolsDiskLimit(t *testing.T) {
	dir := t.TempDir()
	t.Setenv(spooldir.Env, dir)
	const disk = 16 << 20
	space := func(string) (free, total uint64, ok bool) { return uint64(disk - bufferedBytes.Load()), disk, true }
	first, second := &Buffer{space: space}, &Buffer{space: space}
	defer second.Close()
	content := make([]byte, 4<<20)
	if _, err := first.Write(content); err != nil {
		t.Fatal(err)
	}
	if _, err := second.Write(content); !errors.Is(err, ErrBufferFailed) || !strings.Contains(err.Error(), dir) {
		t.Errorf("without room for the copies and the reserve: got %v, want an error that names the spool", err)
	}
	first.Close()
	if _, err := second.Write(content); err != nil || second.Size() != int64(len(content)) {
		t.Errorf("with room again: got %d bytes, %v", second.Size(), err)
	}
}

func TestBufferKeepsItsContentInMemoryAndOnDisk(t *testing.T) {
	var b Buffer
	var want []byte
	for i, c := range []struct{ keep, add int }{{0, 9}, {4, bufferMemory}, {7, 1}, {0, 3}, {3, 2 * bufferMemory}} {
		added := bytes.Repeat([]byte{byte(i)}, c.add)
		want = append(want[:c.keep], added...)
		b.Truncate(int64(c.keep))
		b.Write(added)
		if got, err := io.ReadAll(b.Reader()); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("step %d: got %d bytes, %v; want the %d that were written", i, len(got), err, len(want))
		}
	}
	if b.memory != nil {
		t.Error("large content is still in memory")
	}
	r := b.Reader()
	b.Close()
	if _, err := io.ReadAll(r); err == nil {
		t.Error("a closed buffer reads like an empty one")
	}
}
