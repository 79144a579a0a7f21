package decompress

import (
	"archive/tar"
	"archive/zip"
	"bytes"
	"compress/gzip"
	"io"
	"runtime"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

type with = map[string]any

func open(t testing.TB, settings with) *steptest.Step {
	t.Helper()
	s, err := steptest.Open(t, Step(), steptest.Config{With: settings})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func gzipOf(name string, content []byte) []byte {
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed)
	w.Name = name
	w.Write(content)
	w.Close()
	return b.Bytes()
}

// zipOf returns an archive of files that contain their names.
func zipOf(names ...string) []byte {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for _, name := range names {
		w, _ := z.Create(name)
		io.WriteString(w, name)
	}
	z.Close()
	return b.Bytes()
}

func TestDecompress(t *testing.T) {
	var tarball bytes.Buffer
	w := tar.NewWriter(&tarball)
	w.WriteHeader(&tar.Header{Name: "d/a.xml", Size: 1})
	io.WriteString(w, "1")
	w.Close()
	one, tgz := gzipOf("../stored.csv", []byte("1")), gzipOf("", tarball.Bytes())
	for _, c := range []struct {
		test, name string
		settings   with
		content    []byte
		want       string
	}{
		{"gzip", "a.csv.GZ", nil, one, "a.csv text/csv 1"},
		{"gzip without the extension", "a", nil, one, "a application/octet-stream 1"},
		{"gzip without a name", "", nil, one, "stored.csv application/octet-stream 1"},
		{"members", "a.txt.gz", nil, slices.Concat(one, gzipOf("", nil), gzipOf("", []byte("2"))), "a.txt text/plain 12"},
		{"zero padding", "a.txt.gz", with{"max_unpacked_bytes": 1}, slices.Concat(one, make([]byte, 5000)), "a.txt text/plain 1"},
		{"tar.gz", "b.tgz", nil, tgz, "a.xml application/xml 1"},
		{"tar.gz as gzip", "b.tgz", with{"format": "gzip"}, tgz, "b.tar application/x-tar " + tarball.String()},
		{"zip from macOS", "b.zip", nil, zipOf("a.csv", "__MACOSX/._a.csv"), "a.csv text/csv a.csv"},
		{"pattern", "b.zip", with{"pattern": "*.csv"}, zipOf("b.txt", "a.csv"), "a.csv text/csv a.csv"},
	} {
		out, err := open(t, c.settings).Run(t.Context(), steptest.Input{Name: c.name, Content: c.content})
		if err != nil {
			t.Errorf("%s: %v", c.test, err)
		} else if got := out[0].Name + " " + out[0].ContentType + " " + string(out[0].Content); got != c.want {
			t.Errorf("%s: got %q, want %q", c.test, got, c.want)
		}
	}
}

func TestFailures(t *testing.T) {
	gz := gzipOf("", tooltest.Payments(1000))
	for _, c := range []struct {
		test     string
		settings with
		content  []byte
		want     string
	}{
		{"two files", nil, zipOf("a", "b"), "contains 2 files; use the split step with format: zip"},
		{"no files", nil, zipOf(), "no files"},
		{"empty", nil, nil, "empty"},
		{"not compressed", nil, []byte("a,b"), "not in zip, gzip or tar format"},
		{"wrong format", with{"format": "gzip"}, zipOf("a"), "in zip format, not gzip"},
		{"truncated", nil, gz[:len(gz)-1], "truncated"},
		{"truncated second member", nil, slices.Concat(gz, gz[:2]), "truncated"},
		{"checksum", nil, slices.Concat(gz[:len(gz)-8], make([]byte, 8)), "damaged"},
		{"appended text", nil, slices.Concat(gz, []byte("a,b")), "other data"},
		{"limit across members", with{"max_unpacked_bytes": 1500}, slices.Concat(gz, gz), "max_unpacked_bytes"},
	} {
		t.Run(c.test, func(t *testing.T) {
			_, err := open(t, c.settings).Run(t.Context(), steptest.Input{Content: c.content})
			tooltest.WantFailure(t, err, c.want)
		})
	}
}

func TestBombStopsEarlyInFlatMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("writes 64 MiB")
	}
	var member bytes.Buffer
	w, _ := gzip.NewWriterLevel(&member, gzip.BestCompression)
	w.Write(make([]byte, 4<<20))
	w.Close()
	bomb := bytes.Repeat(member.Bytes(), 50)
	s, err := steptest.Open(t, Step(), steptest.Config{MaxBytes: 65 << 20})
	if err != nil {
		t.Fatal(err)
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	_, err = s.Run(t.Context(), steptest.Input{Content: bomb})
	runtime.ReadMemStats(&after)
	tooltest.WantFailure(t, err, "max_ratio")
	if n := after.TotalAlloc - before.TotalAlloc; n > 8<<20 {
		t.Errorf("allocated %d bytes", n)
	}
}

func TestOutputOfGzip(t *testing.T) {
	tooltest.Require(t, "gzip")
	content := tooltest.Payments(300 << 10)
	packed := slices.Concat(tooltest.Run(t, "", content[:1000], "gzip", "-1"), tooltest.Run(t, "", content[1000:], "gzip", "-9"))
	if out, err := open(t, nil).Run(t.Context(), steptest.Input{Content: packed}); err != nil || !bytes.Equal(out[0].Content, content) {
		t.Errorf("the content differs: %v", err)
	}
}

func BenchmarkDecompressAgainstGzip(b *testing.B) {
	tooltest.Require(b, "gzip")
	content := tooltest.Payments(64 << 20)
	input := tooltest.WriteFile(b, b.TempDir(), "a.csv.gz", tooltest.Run(b, "", content, "gzip"))
	tooltest.Compare(b, open(b, nil), input, len(content), "gzip", "-dc")
}
