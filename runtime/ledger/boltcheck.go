package ledger

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
)

// pageChecker validates a bbolt file page by page. bbolt trusts its file and panics on a corrupt
// page, sometimes in its own goroutines, where the panic cannot be recovered. openStore
// therefore checks the whole log before bbolt may write to it.
//
// A page starts with its number (8 bytes), kind (2), element count (2) and overflow page count
// (4). An element is 16 bytes long and holds the offset of its key, relative to the element.
// Integers use native byte order.
type pageChecker struct {
	file io.ReaderAt
	// size is the size of a page, count the number of pages in use.
	size, count int64
	// each is called with every key and value and the name of their bucket.
	each func(bucket string, key, value []byte) error
	read map[uint64]bool
}

const (
	branchPage = 1
	leafPage   = 2
	bucketLeaf = 1 // flag of a leaf element that is a nested bucket

	pageHeader   = 16
	elementSize  = 16
	bucketHeader = 16 // in an element's value: the bucket's root page number and a sequence
)

var errPage = errors.New("page is corrupt")

// tree checks a bucket's pages, starting at root. All keys must be in the range [from, to),
// where nil means unbounded.
func (p *pageChecker) tree(bucket string, root uint64, from, to []byte) error {
	page, err := p.load(root)
	if err == nil {
		err = p.elements(bucket, page, from, to)
	}
	if errors.Is(err, errPage) || errors.Is(err, io.EOF) {
		return fmt.Errorf("page %d: %w", root, err)
	}
	return err
}

func (p *pageChecker) load(id uint64) ([]byte, error) {
	if id >= uint64(p.count) || p.read[id] {
		return nil, errPage
	}
	p.read[id] = true
	page := make([]byte, p.size)
	if _, err := p.file.ReadAt(page, int64(id)*p.size); err != nil {
		return nil, fmt.Errorf("file is truncated: %w", err)
	}
	more := int64(binary.NativeEndian.Uint32(page[12:]))
	if binary.NativeEndian.Uint64(page) != id || int64(id)+more >= p.count {
		return nil, errPage
	}
	if more == 0 {
		return page, nil
	}
	page = append(page, make([]byte, more*p.size)...)
	if _, err := p.file.ReadAt(page[p.size:], (int64(id)+1)*p.size); err != nil {
		return nil, fmt.Errorf("file is truncated: %w", err)
	}
	return page, nil
}

// elements checks the elements of one page, and the pages below it.
func (p *pageChecker) elements(bucket string, page, from, to []byte) error {
	if len(page) < pageHeader {
		return errPage
	}
	kind := binary.NativeEndian.Uint16(page[8:])
	count := int(binary.NativeEndian.Uint16(page[10:]))
	knownKind := kind == branchPage || kind == leafPage
	if !knownKind || pageHeader+count*elementSize > len(page) {
		return errPage
	}
	keys := make([][]byte, count)
	values := make([][]byte, count)
	for i := range count {
		at := pageHeader + i*elementSize
		e := page[at:]
		pos := binary.NativeEndian.Uint32(e)
		key := binary.NativeEndian.Uint32(e[4:])
		value := uint32(0)
		if kind == leafPage {
			pos = binary.NativeEndian.Uint32(e[4:])
			key = binary.NativeEndian.Uint32(e[8:])
			value = binary.NativeEndian.Uint32(e[12:])
		}
		start := uint64(at) + uint64(pos)
		end := start + uint64(key) + uint64(value)
		if end > uint64(len(page)) {
			return errPage
		}
		keys[i] = page[start : start+uint64(key)]
		values[i] = page[start+uint64(key) : end]
		if i > 0 && bytes.Compare(keys[i-1], keys[i]) >= 0 {
			return errPage
		}
		belowRange := bytes.Compare(keys[i], from) < 0
		aboveRange := to != nil && bytes.Compare(keys[i], to) >= 0
		if belowRange || aboveRange {
			return errPage
		}
	}
	for i, key := range keys {
		e := page[pageHeader+i*elementSize:]
		var err error
		switch {
		case kind == branchPage:
			next := to
			if i+1 < count {
				next = keys[i+1]
			}
			err = p.tree(bucket, binary.NativeEndian.Uint64(e[8:]), key, next)
		case binary.NativeEndian.Uint32(e)&bucketLeaf != 0:
			err = p.bucket(string(key), values[i])
		default:
			err = p.each(bucket, key, values[i])
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// bucket checks a nested bucket. A small bucket is stored inline in its element.
func (p *pageChecker) bucket(name string, value []byte) error {
	if len(value) < bucketHeader {
		return errPage
	}
	if root := binary.NativeEndian.Uint64(value); root != 0 {
		return p.tree(name, root, nil, nil)
	}
	return p.elements(name, value[bucketHeader:], nil, nil)
}
