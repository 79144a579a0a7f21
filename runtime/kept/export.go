package kept

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// An exported item is the size of its header in four bytes, the header, and the files of its parts.
// Nothing is encoded again, so the checksums from the time of receipt still apply after a restore.

// maxExportedHeader is far above the size of any item's properties.
const maxExportedHeader = 256 << 20

// Export writes the item at an index of Items. It fails if the item is damaged.
func (h *Hold) Export(index int, w io.Writer) error {
	items := h.Items()
	if index < 0 || index >= len(items) {
		return fmt.Errorf("the hold has no item %d", index)
	}
	files := items[index].files
	text, err := io.ReadAll(&heldFile{files: files, name: headFile})
	if err != nil {
		return err
	}
	head, err := decodeHeader(headFile, text)
	if err != nil {
		return err
	}
	size := binary.BigEndian.AppendUint32(nil, uint32(len(text)))
	if _, err := w.Write(slices.Concat(size, text)); err != nil {
		return err
	}
	return head.eachFile(func(name string, p part) error { return p.copy(w, &heldFile{files: files, name: name}) })
}

// Verify checks an exported item against its checksums.
func Verify(r io.Reader) error {
	head, _, err := readExportedHeader(r)
	if err != nil {
		return err
	}
	return head.eachFile(func(_ string, p part) error { return p.copy(io.Discard, r) })
}

// Import stores an exported item as unknown to the ledger, unless the store has a newer version. The
// budget does not apply, because one store receives the items of all nodes.
func (s *Store) Import(r io.Reader) error {
	head, text, err := readExportedHeader(r)
	if err != nil {
		return err
	}
	i := id{head.Record, head.Key}
	if e := s.entry(i); e != nil && e.At.After(head.At) {
		return nil
	}
	item := &adapterpb.Item{}
	if err := proto.Unmarshal(head.Item, item); err != nil {
		return err
	}
	dir := s.path(i) + tempSuffix
	if err := writeImported(dir, head, text, r); err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	return s.publish(i, Item{Message: head.Message, Item: item, At: head.At}, head.size())
}

func writeImported(dir string, head *header, text []byte, parts io.Reader) error {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	err := head.eachFile(func(name string, p part) error {
		return writeFile(filepath.Join(dir, name), func(f *os.File) error { return p.copy(f, parts) })
	})
	if err != nil {
		return err
	}
	return writeHeader(dir, text)
}

// Unconfirm undoes Confirm for the items that were stored after a backup. The restored ledger has no
// fates for them, so they would otherwise be deleted as finished.
func (s *Store) Unconfirm(after time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, e := range s.items {
		if !e.Known || !e.At.After(after) {
			continue
		}
		if err := errors.Join(os.Remove(filepath.Join(s.path(i), knownFile)), durable.Directory(s.path(i))); err != nil {
			return fmt.Errorf("kept content: %w", err)
		}
		e.Known = false
	}
	return nil
}

func readExportedHeader(r io.Reader) (head *header, text []byte, err error) {
	var size uint32
	if err := binary.Read(r, binary.BigEndian, &size); err != nil {
		return nil, nil, err
	}
	if size > maxExportedHeader {
		return nil, nil, fmt.Errorf("an item's header has %d bytes; the limit is %d", size, maxExportedHeader)
	}
	text = make([]byte, size)
	if _, err := io.ReadFull(r, text); err != nil {
		return nil, nil, err
	}
	head, err = decodeHeader(headFile, text)
	return head, text, err
}

// eachFile visits the parts whose data is not in the header.
func (h *header) eachFile(visit func(name string, p part) error) error {
	content := &adapterpb.Content{}
	if err := proto.Unmarshal(h.Content, content); err != nil {
		return err
	}
	for n, p := range content.GetParts() {
		if p.GetContent() != nil {
			continue
		}
		if err := visit(partFile("", n), h.Parts[n]); err != nil {
			return fmt.Errorf("part %d: %w", n, err)
		}
	}
	return nil
}

// copy copies the part's data, and verifies it.
func (p part) copy(to io.Writer, from io.Reader) error {
	sum := sha256.New()
	if _, err := io.CopyN(io.MultiWriter(to, sum), from, p.Size); err != nil {
		return err
	}
	if hex.EncodeToString(sum.Sum(nil)) != p.SHA256 {
		return errors.New("SHA-256 mismatch")
	}
	return nil
}
