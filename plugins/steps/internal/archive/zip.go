package archive

import (
	"archive/zip"
	"bytes"
	"cmp"
	"compress/bzip2"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/klauspost/compress/flate"
)

// Constants from PKWARE's APPNOTE.TXT.
const (
	zipLocalHeader      = "PK\x03\x04"
	zipLocalHeaderBytes = 30
	zipEnd              = "PK\x05\x06"
	zipMaxEndBytes      = 65 << 10
	zipEncryptedFlag    = 1
	zipBzip2            = 12
	zipUnicodePath      = 0x7075
)

// maxZipDirectoryBytes limits the central directory, which is read into memory.
func (s Settings) maxZipDirectoryBytes() int64 { return int64(s.MaxEntries)*512 + 4*zipMaxEndBytes }

var unsupportedMethods = map[uint16]string{1: "Shrink", 6: "Implode", 9: "Deflate64", 14: "LZMA", 93: "Zstandard", 95: "xz", 98: "PPMd"}

func openZip(content *io.SectionReader, s Settings) (walker, error) {
	files, err := readZipDirectory(content, s)
	if err != nil {
		return nil, err
	}
	if err := checkZipLayout(content, files, s); err != nil {
		return nil, err
	}
	return func(visit func(entry) error) error {
		for _, f := range files {
			if err := visit(zipEntry(f, s)); err != nil {
				return err
			}
		}
		return nil
	}, nil
}

func readZipDirectory(content *io.SectionReader, s Settings) ([]*zip.File, error) {
	// Package zip ignores the directory's declared size, so the reads themselves are limited.
	source := &budgetReader{r: content, left: s.maxZipDirectoryBytes()}
	r, err := zip.NewReader(source, content.Size())
	switch {
	case source.left < 0:
		return nil, fmt.Errorf("the archive's directory is too large for the limit of %d entries; raise max_entries if that is expected", s.MaxEntries)
	case r == nil && sniff(fromStart(content)) != Zip:
		return nil, wrongFormat(content, Zip)
	case r == nil:
		return nil, fmt.Errorf("the zip archive is truncated, damaged or one volume of several (%w); ask the sender to send it again as one file, in binary mode", err)
	case len(r.File) > s.MaxEntries:
		return nil, s.tooManyEntries()
	}
	source.left = math.MaxInt64
	// Entries are read one at a time, so they can share a decompressor.
	inflater := flate.NewReader(nil)
	r.RegisterDecompressor(zip.Deflate, func(packed io.Reader) io.ReadCloser {
		_ = inflater.(flate.Resetter).Reset(packed, nil) // never fails
		return inflater
	})
	r.RegisterDecompressor(zipBzip2, func(packed io.Reader) io.ReadCloser { return io.NopCloser(bzip2.NewReader(packed)) })
	return r.File, nil
}

// budgetReader fails after a number of bytes.
type budgetReader struct {
	r    io.ReaderAt
	left int64
}

func (r *budgetReader) ReadAt(b []byte, offset int64) (int, error) {
	if r.left -= int64(len(b)); r.left < 0 {
		return 0, errors.New("read limit exceeded")
	}
	return r.r.ReadAt(b, offset)
}

// checkZipLayout refuses entries that share data, as in a zip bomb. It also refuses concatenated
// archives, of which package zip would read only one.
func checkZipLayout(content *io.SectionReader, files []*zip.File, s Settings) error {
	type extent struct {
		start int64
		size  uint64
	}
	extents := make([]extent, len(files))
	for i, f := range files {
		start, err := f.DataOffset()
		if err != nil {
			return damaged(err)
		}
		extents[i] = extent{start, f.CompressedSize64}
	}
	slices.SortFunc(extents, func(a, b extent) int { return cmp.Compare(a.start, b.start) })
	for i := 1; i < len(extents); i++ {
		if extents[i-1].size >= uint64(extents[i].start-extents[i-1].start) {
			return errors.New("the archive's entries overlap, which is typical of a zip bomb; ask the sender to create the archive again")
		}
	}
	if first, ok := firstZipData(content); ok && (len(extents) == 0 || extents[0].start != first) {
		return trailingData(Zip)
	}
	var end int64
	if n := len(extents); n > 0 {
		end = min(extents[n-1].start+int64(min(extents[n-1].size, uint64(content.Size()))), content.Size())
	}
	return checkZipTail(content, end, s)
}

// checkZipTail checks that only one directory follows the last entry's data, which ends at offset.
func checkZipTail(content *io.SectionReader, offset int64, s Settings) error {
	if content.Size()-offset > s.maxZipDirectoryBytes() {
		return trailingData(Zip)
	}
	tail := make([]byte, content.Size()-offset)
	n, _ := content.ReadAt(tail, offset) // the SDK reports read errors
	if _, rest, _ := bytes.Cut(tail[:n], []byte(zipEnd)); bytes.Contains(rest, []byte(zipLocalHeader)) {
		return trailingData(Zip)
	}
	return nil
}

// firstZipData returns the offset of the data of the entry that content starts with, if any.
func firstZipData(content io.ReaderAt) (offset int64, ok bool) {
	var h [zipLocalHeaderBytes]byte
	if _, err := content.ReadAt(h[:], 0); err != nil || string(h[:4]) != zipLocalHeader {
		return 0, false
	}
	name, extra := binary.LittleEndian.Uint16(h[26:]), binary.LittleEndian.Uint16(h[28:])
	return zipLocalHeaderBytes + int64(name) + int64(extra), true
}

func zipEntry(f *zip.File, s Settings) entry {
	e := entry{name: cmp.Or(unicodePath(f), s.decodeName(f.Name)), size: int64(f.UncompressedSize64)}
	e.open = func() (io.ReadCloser, error) { return openZipEntry(f) }
	switch mode := f.Mode(); {
	case e.size == 0 && (mode.IsDir() || strings.HasSuffix(e.name, `\`)):
		e.dir = true
	case mode&fs.ModeSymlink != 0:
		e.refused = errLink
	case mode&(fs.ModeDevice|fs.ModeSocket) != 0: // zip marks content from its standard input as a pipe
		e.refused = errSpecial
	case f.Flags&zipEncryptedFlag != 0:
		e.refused = errors.New("the entry is encrypted with a password, which is not supported; ask the sender to use PGP instead, or use a command step")
	case f.Method != zip.Store && f.Method != zip.Deflate && f.Method != zipBzip2:
		e.refused = fmt.Errorf("the entry is compressed with %s, which is not supported; ask the sender to use Deflate, or use a command step",
			cmp.Or(unsupportedMethods[f.Method], fmt.Sprintf("method %d", f.Method)))
	}
	return e
}

func openZipEntry(f *zip.File) (io.ReadCloser, error) {
	r, err := f.Open()
	if err != nil || f.CRC32 != 0 {
		return r, err
	}
	return &zeroChecksumReader{ReadCloser: r}, nil
}

// zeroChecksumReader verifies a checksum of zero, which package zip takes to mean "do not check".
type zeroChecksumReader struct {
	io.ReadCloser
	sum uint32
}

func (r *zeroChecksumReader) Read(b []byte) (int, error) {
	n, err := r.ReadCloser.Read(b)
	if r.sum = crc32.Update(r.sum, crc32.IEEETable, b[:n]); errors.Is(err, io.EOF) && r.sum != 0 {
		return n, zip.ErrChecksum
	}
	return n, err
}

// unicodePath returns the name from the entry's Unicode Path field, or "" if it has no valid one.
func unicodePath(f *zip.File) string {
	for extra := f.Extra; len(extra) >= 4; {
		id, size := binary.LittleEndian.Uint16(extra), int(binary.LittleEndian.Uint16(extra[2:]))
		if size > len(extra)-4 {
			break
		}
		field := extra[4 : 4+size]
		extra = extra[4+size:]
		// The field has a version, the checksum of the name that it replaces, and the name.
		if id == zipUnicodePath && size > 5 && field[0] == 1 && utf8.Valid(field[5:]) &&
			binary.LittleEndian.Uint32(field[1:]) == crc32.ChecksumIEEE([]byte(f.Name)) {
			return string(field[5:])
		}
	}
	return ""
}
