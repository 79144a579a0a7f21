package archive_test

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/archive"
	splitstep "github.com/fairlead-io/fairlead/plugins/steps/internal/split"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

type with = map[string]any

var defaults, _ = sdk.DecodeProperties[archive.Settings](nil)

func split(t *testing.T, format string, settings with, content []byte) ([]steptest.Output, error) {
	t.Helper()
	all := with{"format": format}
	maps.Copy(all, settings)
	s, err := steptest.Open(t, splitstep.Step(), steptest.Config{With: all})
	if err != nil {
		t.Fatal(err)
	}
	return s.Run(t.Context(), steptest.Input{Name: "batch", Content: content})
}

// wantParts compares parts with lines of the form "NAME PATH CONTENT".
func wantParts(t *testing.T, parts []steptest.Output, err error, want ...string) {
	t.Helper()
	var got []string
	for _, p := range parts {
		got = append(got, fmt.Sprintf("%s %s %s", p.Name, p.Context[archive.PathProperty], p.Content))
	}
	if err != nil || !slices.Equal(got, want) {
		t.Fatalf("got %q, %v\nwant %q", got, err, want)
	}
}

// zipOf and tarOf take pairs of name and content.
func zipOf(pairs ...string) []byte {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for pair := range slices.Chunk(pairs, 2) {
		w, _ := z.Create(pair[0])
		io.WriteString(w, pair[1])
	}
	z.Close()
	return b.Bytes()
}

func tarOf(pairs ...string) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for pair := range slices.Chunk(pairs, 2) {
		w.WriteHeader(&tar.Header{Name: pair[0], Size: int64(len(pair[1])), Format: tar.FormatGNU})
		io.WriteString(w, pair[1])
	}
	w.Close()
	return b.Bytes()
}

func gzipOf(content []byte) []byte {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	w.Write(content)
	w.Close()
	return b.Bytes()
}

// rawZip returns an archive with one entry, whose header may be wrong.
func rawZip(h zip.FileHeader, data string, mode fs.FileMode) []byte {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	h.SetMode(mode)
	h.CompressedSize64 = uint64(len(data))
	w, _ := z.CreateRaw(&h)
	io.WriteString(w, data)
	z.Close()
	return b.Bytes()
}

func tarHeader(h tar.Header) []byte {
	var b bytes.Buffer
	tar.NewWriter(&b).WriteHeader(&h)
	return append(b.Bytes(), make([]byte, 1024)...)
}

// repeatDirectory repeats the only record of a zip's central directory.
func repeatDirectory(z []byte, n int) []byte {
	start, end := bytes.Index(z, []byte("PK\x01\x02")), len(z)-22
	out := slices.Concat(z[:start], bytes.Repeat(z[start:end], n), z[end:])
	tail := out[len(out)-22:]
	binary.LittleEndian.PutUint16(tail[8:], uint16(n))
	binary.LittleEndian.PutUint16(tail[10:], uint16(n))
	binary.LittleEndian.PutUint32(tail[12:], uint32(n*(end-start)))
	return out
}

func flip(b []byte, at int) []byte {
	b = slices.Clone(b)
	b[at] ^= 1
	return b
}

func TestSplit(t *testing.T) {
	for _, c := range []struct {
		name          string
		settings      with
		entries, want []string
		skipped       string
	}{
		{"directories", nil, []string{"in/", "", "in/b.csv", "1", "a.csv", ""}, []string{"b.csv in/b.csv 1", "a.csv a.csv "}, "0"},
		{"unsafe paths", nil,
			[]string{"../../etc/passwd", "1", `..\..\win.ini`, "2", "/root/x", "3", `C:\data\y`, "4", "a\nb", "5", "..", "6"},
			[]string{"passwd etc/passwd 1", "win.ini win.ini 2", "x root/x 3", "y data/y 4", "a_b a_b 5", "_ _ 6"}, "0"},
		{"repeated names", nil,
			[]string{"x.csv", "1", "x.csv", "2", "b/X.CSV", "3", "x-2.csv", "4"},
			[]string{"x.csv x.csv 1", "x-3.csv x.csv 2", "X-4.CSV b/X.CSV 3", "x-2.csv x-2.csv 4"}, "0"},
		{"macOS metadata", nil,
			[]string{"__MACOSX/._a", "m", "._a", "\x00\x05\x16\x07m", "d/.DS_Store", "m", "a", "1", "._mine", "content"},
			[]string{"a a 1", "._mine ._mine content"}, "3"},
		{"pattern", with{"pattern": "*.csv"}, []string{"a.txt", "1", "d/B.CSV", "2"}, []string{"B.CSV d/B.CSV 2"}, "1"},
		{"decomposed name", with{"pattern": "\u00fc*"}, []string{"U\u0308b", "1"}, []string{"U\u0308b U\u0308b 1"}, "0"},
		{"pattern with a directory", with{"pattern": "d/*"}, []string{"a", "1", "d/b", "2"}, []string{"b d/b 2"}, "1"},
		{"CP437", nil, []string{"M\x81ller", "1", "Köln", "2"}, []string{"Müller Müller 1", "Köln Köln 2"}, "0"},
		{"CP850", with{"name_encoding": "cp850"}, []string{"\x9dre", "1"}, []string{"Øre Øre 1"}, "0"},
		{"CP866", with{"name_encoding": "cp866"}, []string{"\x91\xe7\xa5\xe2", "1"}, []string{"Счет Счет 1"}, "0"},
		{"at the limits", with{"max_entries": 2, "max_unpacked_bytes": 3}, []string{"BZh", "1", "b", "23"}, []string{"BZh BZh 1", "b b 23"}, "0"},
	} {
		for kind, content := range map[string][]byte{"zip": zipOf(c.entries...), "tar": tarOf(c.entries...), "tar.gz": gzipOf(tarOf(c.entries...))} {
			t.Run(c.name+"/"+kind, func(t *testing.T) {
				parts, err := split(t, kind[:3], c.settings, content)
				wantParts(t, parts, err, c.want...)
				if got := parts[0].Context[archive.SkippedProperty]; got != c.skipped {
					t.Errorf("got %s skipped files, want %s", got, c.skipped)
				}
			})
		}
	}
}

func TestUnicodePathField(t *testing.T) {
	field := append(binary.LittleEndian.AppendUint32([]byte{0x75, 0x70, 11, 0, 1}, crc32.ChecksumIEEE([]byte("__"))), "請求"...)
	parts, err := split(t, "zip", nil, rawZip(zip.FileHeader{Name: "__", Extra: field}, "", 0))
	wantParts(t, parts, err, "請求 請求 ")
}

func TestEmptyArchiveHasNoFiles(t *testing.T) {
	for format, content := range map[string][]byte{"zip": zipOf(), "tar": tarOf()} {
		if a, err := archive.Open(io.NewSectionReader(bytes.NewReader(content), 0, int64(len(content))), format, defaults); err != nil || len(a.Files) != 0 {
			t.Errorf("%s: got %+v, %v, want no files", format, a, err)
		}
	}
}

func TestNestedArchiveStaysPacked(t *testing.T) {
	inner := zipOf("a", "1")
	outer := rawZip(zip.FileHeader{Name: "in.zip", UncompressedSize64: uint64(len(inner)), CRC32: crc32.ChecksumIEEE(inner)}, string(inner), 0)
	parts, err := split(t, "zip", nil, outer)
	wantParts(t, parts, err, "in.zip in.zip "+string(inner))
}

func TestRefused(t *testing.T) {
	z, tr := zipOf("a", "1", "b", "22"), tarOf("a", "1", "b", "22")
	tgz := gzipOf(tr)
	for _, c := range []struct {
		name, format string
		settings     with
		content      []byte
		want         string
	}{
		{"symlink", "zip", nil, rawZip(zip.FileHeader{Name: "l"}, "", fs.ModeSymlink), "entry l: the entry is a link"},
		{"symlink", "tar", nil, tarHeader(tar.Header{Name: "l", Typeflag: tar.TypeSymlink, Linkname: "/x"}), "is a link"},
		{"hard link", "tar", nil, tarHeader(tar.Header{Name: "l", Typeflag: tar.TypeLink, Linkname: "x"}), "is a link"},
		{"device", "zip", nil, rawZip(zip.FileHeader{Name: "d"}, "", fs.ModeDevice), "is a device"},
		{"device", "tar", nil, tarHeader(tar.Header{Name: "d", Typeflag: tar.TypeChar}), "is a device"},
		{"encrypted", "zip", nil, rawZip(zip.FileHeader{Name: "a", Flags: 1}, "x", 0), "encrypted"},
		{"Deflate64", "zip", nil, rawZip(zip.FileHeader{Name: "a", Method: 9}, "x", 0), "Deflate64"},
		{"checksum", "zip", nil, rawZip(zip.FileHeader{Name: "a", UncompressedSize64: 1, CRC32: 7}, "x", 0), "entry a: the input is damaged"},
		{"zero checksum", "zip", nil, rawZip(zip.FileHeader{Name: "a", UncompressedSize64: 1}, "x", 0), "entry a: the input is damaged"},
		{"checksum", "tar", nil, flip(tgz, len(tgz)-6), "damaged"},
		{"larger than declared", "zip", nil, rawZip(zip.FileHeader{Name: "a", UncompressedSize64: 1}, "xxxx", 0), "damaged"},
		{"overlap", "zip", nil, repeatDirectory(zipOf("a", "1"), 2), "overlap"},
		{"ratio", "zip", nil, rawZip(zip.FileHeader{Name: "a", UncompressedSize64: 65 << 20}, "x", 0), "max_ratio"},
		{"ratio", "tar", nil, gzipOf(tarHeader(tar.Header{Name: "a", Size: 65 << 20})), "max_ratio"},
		{"size overflow", "zip", with{"max_ratio": 0}, rawZip(zip.FileHeader{Name: "a", UncompressedSize64: 1 << 63}, "x", 0), "max_unpacked_bytes"},
		{"total size", "zip", with{"max_unpacked_bytes": 2}, z, "max_unpacked_bytes"},
		{"total size", "tar", with{"max_unpacked_bytes": 2}, tr, "max_unpacked_bytes"},
		{"endless padding", "tar", with{"max_unpacked_bytes": 9, "max_entries": 2}, gzipOf(append(slices.Clone(tr), make([]byte, 2<<20)...)), "max_unpacked_bytes"},
		{"entries", "zip", with{"max_entries": 1}, z, "max_entries"},
		{"entries", "tar", with{"max_entries": 1}, tr, "max_entries"},
		{"long path", "tar", nil, tarOf(strings.Repeat("a", 2000), ""), "the limit is 1024"},
		{"no match", "zip", with{"pattern": "*.csv"}, z, "no file in the archive matches"},
		{"truncated", "zip", nil, z[:len(z)-30], "truncated"},
		{"truncated", "tar", nil, tr[:1537], "truncated"},
		{"truncated between entries", "tar", nil, tr[:1024], "truncated"},
		{"joined", "zip", nil, slices.Concat(z, z), "other data"},
		{"joined with a larger one", "zip", nil, slices.Concat(zipOf("a", "1"), z), "other data"},
		{"joined with a partial one", "zip", nil, slices.Concat(z, z[:40]), "other data"},
		{"joined", "tar", nil, slices.Concat(tr, tr), "other data"},
		{"joined tar.gz", "tar", nil, slices.Concat(tgz, tgz), "other data"},
		{"empty", "zip", nil, nil, "empty"},
		{"empty", "tar", nil, nil, "empty"},
		{"text", "zip", nil, []byte("a,b\n"), "not in zip format"},
		{"text", "tar", nil, tooltest.Payments(2000), "not in tar format"},
		{"gzip without tar", "tar", nil, gzipOf([]byte("a,b\n")), "in gzip format, not tar"},
		{"7z", "zip", nil, []byte("7z\xbc\xaf\x27\x1c..."), "7z format"},
	} {
		t.Run(c.format+"/"+c.name, func(t *testing.T) {
			_, err := split(t, c.format, c.settings, c.content)
			tooltest.WantFailure(t, err, c.want)
		})
	}
}

type countingReader struct {
	io.ReaderAt
	bytes int
}

func (r *countingReader) ReadAt(b []byte, offset int64) (int, error) {
	r.bytes += len(b)
	return r.ReaderAt.ReadAt(b, offset)
}

func TestHugeDirectoryIsNotRead(t *testing.T) {
	content := repeatDirectory(zipOf("a", "1"), 1<<16+1) // its 16-bit count claims one entry
	r, s := &countingReader{ReaderAt: bytes.NewReader(content)}, defaults
	s.MaxEntries = 100
	_, err := archive.Open(io.NewSectionReader(r, 0, int64(len(content))), archive.Zip, s)
	if err == nil || !strings.Contains(err.Error(), "max_entries") || r.bytes > len(content)/8 {
		t.Errorf("got %v after reading %d of %d bytes, want an early error", err, r.bytes, len(content))
	}
}

func TestArchivesFromOtherPrograms(t *testing.T) {
	tooltest.Require(t, "zip", "7zz", "tar")
	dir, content := t.TempDir(), strings.Repeat("payment;", 100)
	tooltest.WriteFile(t, dir, "in/Köln.csv", []byte(content))
	for _, c := range []struct{ command, failure string }{
		{"zip -r OUT.zip in", ""},
		{"zip -r -0 OUT.zip in", ""},
		{"zip -r -fz OUT.zip in", ""},
		{"zip -r -Z bzip2 OUT.zip in", ""},
		{"7zz a OUT.zip in", ""},
		{"7zz a OUT.tar in", ""},
		{"tar cf OUT.tar in", ""},
		{"tar czf OUT.tar in", ""},
		{"tar cf OUT.tar --format=pax in", ""},
		{"tar cf OUT.tar --format=v7 in", ""},
		{"zip -r -P secret OUT.zip in", "encrypted"},
		{"7zz a -psecret -mem=AES256 OUT.zip in", "encrypted"},
		{"7zz a -mm=Deflate64 OUT.zip in", "Deflate64"},
		{"7zz a -mm=LZMA OUT.zip in", "LZMA"},
		{"7zz a -t7z OUT.zip in", "7z format"},
	} {
		t.Run(c.command, func(t *testing.T) {
			args := strings.Fields(c.command)
			i := slices.IndexFunc(args, func(a string) bool { return strings.HasPrefix(a, "OUT") })
			args[i] = filepath.Join(t.TempDir(), args[i])
			tooltest.Run(t, dir, nil, args[0], args[1:]...)
			packed, _ := os.ReadFile(args[i])
			parts, err := split(t, filepath.Ext(args[i])[1:], nil, packed)
			if c.failure != "" {
				tooltest.WantFailure(t, err, c.failure)
				return
			}
			wantParts(t, parts, err, "Köln.csv in/Köln.csv "+content)
		})
	}
	t.Run("zip in a pipe", func(t *testing.T) {
		parts, err := split(t, "zip", nil, tooltest.Run(t, dir, []byte(content), "zip", "-", "-"))
		wantParts(t, parts, err, "- - "+content)
	})
}

func FuzzOpen(f *testing.F) {
	for _, seed := range [][]byte{zipOf("../a", "1", "a", "2"), tarOf("._a", "1", "b", "2"), gzipOf(tarOf("a", "1")), repeatDirectory(zipOf("a", "1"), 3)} {
		f.Add(seed)
	}
	s := defaults
	s.MaxUnpackedBytes, s.MaxEntries = 1<<16, 20
	f.Fuzz(func(t *testing.T, data []byte) {
		content := io.NewSectionReader(bytes.NewReader(data), 0, int64(len(data)))
		archive.Gunzip(io.Discard, content, s)
		for _, format := range []string{archive.Zip, archive.Tar} {
			a, err := archive.Open(content, format, s)
			if err != nil {
				continue
			}
			var all bytes.Buffer
			a.Extract(func(f archive.File) io.Writer {
				if !fs.ValidPath(f.Path) || !fs.ValidPath(f.Name) || strings.ContainsAny(f.Name, "/\\\x00") {
					t.Errorf("unsafe name %q or path %q", f.Name, f.Path)
				}
				return &all
			})
			if int64(all.Len()) > s.MaxUnpackedBytes {
				t.Errorf("unpacked %d bytes", all.Len())
			}
		}
	})
}
