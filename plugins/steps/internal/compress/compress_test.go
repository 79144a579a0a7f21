package compress

import (
	"bytes"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/decompress"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/tooltest"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

func open(t testing.TB, step sdk.StepType, with map[string]any) *steptest.Step {
	t.Helper()
	s, err := steptest.Open(t, step, steptest.Config{With: with})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func run(t *testing.T, s *steptest.Step, name string, content []byte) steptest.Output {
	t.Helper()
	out, err := s.Run(t.Context(), steptest.Input{Name: name, Content: content})
	if err != nil {
		t.Fatal(err)
	}
	return out[0]
}

func pack(t *testing.T, format, name string, content []byte) steptest.Output {
	t.Helper()
	return run(t, open(t, Step(), map[string]any{"format": format}), name, content)
}

func TestRoundTrip(t *testing.T) {
	for format, want := range map[string]string{"zip": "Köln.csv.zip application/zip", "gzip": "Köln.csv.gz application/gzip", "tar": "Köln.csv.tar application/x-tar"} {
		step := open(t, Step(), map[string]any{"format": format})
		for _, content := range [][]byte{tooltest.Payments(300 << 10), nil, []byte("1")} {
			packed := run(t, step, "Köln.csv", content)
			if got := packed.Name + " " + packed.ContentType; got != want {
				t.Errorf("got %q, want %q", got, want)
			}
			if got := run(t, open(t, decompress.Step(), nil), packed.Name, packed.Content); got.Name != "Köln.csv" || !bytes.Equal(got.Content, content) {
				t.Errorf("%s: got %q with %d bytes, want %d", format, got.Name, len(got.Content), len(content))
			}
		}
	}
}

func TestOutputDependsOnlyOnTheMessage(t *testing.T) {
	content := tooltest.Payments(10 << 10)
	for format := range extensions {
		var first []byte
		race.Synctest(t, func(t *testing.T) { first = pack(t, format, "a.csv", content).Content }) // in the year 2000
		used := open(t, Step(), map[string]any{"format": format})
		run(t, used, "b.csv", content[100:])
		if !bytes.Equal(run(t, used, "a.csv", content).Content, first) {
			t.Errorf("%s: the output differs between runs", format)
		}
	}
}

func TestEntryNameIsNotAPath(t *testing.T) {
	if packed := pack(t, "tar", `..\..\a.csv`, nil); !bytes.HasPrefix(packed.Content, []byte("a.csv\x00")) {
		t.Errorf("got entry %q, want a.csv", packed.Content[:16])
	}
}

func TestOtherProgramsReadTheOutput(t *testing.T) {
	tooltest.Require(t, "unzip", "7zz", "gzip", "tar")
	dir, content := t.TempDir(), tooltest.Payments(300<<10)
	for format := range extensions {
		packed := pack(t, format, "Köln.csv", content)
		tooltest.WriteFile(t, dir, packed.Name, packed.Content)
	}
	tooltest.WriteFile(t, dir, "a.tgz", pack(t, "gzip", "", pack(t, "tar", "Köln.csv", content).Content).Content)
	for _, command := range []string{
		"unzip -p Köln.csv.zip Köln.csv", "7zz x -so Köln.csv.zip Köln.csv", "gzip -dc Köln.csv.gz", "7zz x -so Köln.csv.gz",
		"tar xOf Köln.csv.tar Köln.csv", "7zz x -so Köln.csv.tar Köln.csv", "tar xzOf a.tgz Köln.csv",
	} {
		args := strings.Fields(command)
		if got := tooltest.Run(t, dir, nil, args[0], args[1:]...); !bytes.Equal(got, content) {
			t.Errorf("%s: got %d bytes, want %d", command, len(got), len(content))
		}
	}
}

func BenchmarkCompressAgainstGzip(b *testing.B) {
	tooltest.Require(b, "gzip")
	content := tooltest.Payments(32 << 20)
	input := tooltest.WriteFile(b, b.TempDir(), "a.csv", content)
	tooltest.Compare(b, open(b, Step(), map[string]any{"format": "gzip"}), input, len(content), "gzip", "-c")
}
