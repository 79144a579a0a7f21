//go:build linux

package regression

import (
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// outcome describes everything that a finished run has left behind, one line for each file, request,
// message or row. A line is repeated as often as it occurs.
type outcome struct {
	lines []string
	// arrived counts the deliveries among the lines.
	arrived int

	ordered bool
	masks   []mask
}

// mask replaces text that differs from run to run.
type mask struct {
	pattern *regexp.Regexp
	with    string
}

var commonMasks = []mask{
	{regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`), "{id}"},
	{regexp.MustCompile(`-[0-9a-f]{12}\b`), "-{suffix}"},
}

// dateLayouts maps each layout in which today's date is masked to its replacement.
var dateLayouts = map[string]string{"2006-01-02": "{yyyy-mm-dd}", "2006/01/02": "{yyyy/mm/dd}", "20060102": "{yyyymmdd}"}

// masksFor returns the masks of a case. They match today's date in any time zone, even if the test
// runs past midnight. A date that the case itself contains is data, which must read the same on every day.
func masksFor(t *testing.T, c testCase, now time.Time) []mask {
	t.Helper()
	masks, source := slices.Clone(commonMasks), format(t, c)
	layouts := slices.Sorted(maps.Keys(dateLayouts))
	for _, days := range []int{-1, 0, 1} {
		day := now.UTC().AddDate(0, 0, days)
		if slices.ContainsFunc(layouts, func(layout string) bool { return strings.Contains(source, day.Format(layout)) }) {
			continue
		}
		for _, layout := range layouts {
			masks = append(masks, mask{regexp.MustCompile(day.Format(layout)), dateLayouts[layout]})
		}
	}
	for _, pattern := range c.Mask {
		masks = append(masks, mask{regexp.MustCompile(pattern), "{masked}"})
	}
	return masks
}

// observe reads the run's files and stand-ins.
func (r *run) observe() (outcome, error) {
	o := outcome{ordered: r.isOrdered(), masks: r.masks}
	if r.refusal != "" {
		o.add("the deployment is refused")
		return o, nil
	}
	for _, l := range r.locations() {
		name := l.Name[len(r.id)+1:]
		if isBlocked(l) {
			o.add("location %s: disabled, or its steps cannot start", name)
		}
		if l.Suspended > 0 {
			o.add("location %s: %d suspended", name, l.Suspended)
		}
	}
	for _, probe := range append([]func(*outcome) error{r.readFiles}, r.probes...) {
		if err := probe(&o); err != nil {
			return o, err
		}
	}
	return o, nil
}

func (r *run) readFiles(o *outcome) error {
	return filepath.WalkDir(r.dir, func(file string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		name, content := strings.TrimPrefix(file, r.dir+"/"), string(data)
		original, wasPlaced := r.placed[file]
		isAtPort := slices.ContainsFunc(r.portDirs, func(dir string) bool { return strings.HasPrefix(file, dir+"/") })
		switch {
		case wasPlaced && content == original:
			o.add("%s: untouched", name)
		case isAtPort && !strings.HasPrefix(entry.Name(), "."):
			position, err := r.node.arrivals.position(file)
			if err != nil {
				return err
			}
			o.addArrival(name, position, content)
		default:
			o.add("%s: %s", name, o.describe(content))
		}
		return nil
	})
}

func (o *outcome) add(format string, args ...any) {
	o.lines = append(o.lines, o.mask(fmt.Sprintf(format, args...)))
}

// addArrival adds a delivery. Its position counts only if the deployment declares an order.
func (o *outcome) addArrival(name string, position int, content string) {
	if o.ordered {
		name += " #" + strconv.Itoa(position)
	}
	o.arrived++
	o.add("%s: %s", name, o.describe(content))
}

func (o *outcome) mask(s string) string {
	for _, m := range o.masks {
		s = m.pattern.ReplaceAllLiteralString(s, m.with)
	}
	return s
}

// describe returns content on one line: quoted if it is short, and otherwise as a hash.
func (o *outcome) describe(content string) string {
	const maxQuoted = 200
	// Go versions compress differently.
	if compressed, err := gzip.NewReader(strings.NewReader(content)); err == nil {
		if plain, err := io.ReadAll(compressed); err == nil {
			return "gzip of " + o.describe(string(plain))
		}
	}
	content = o.mask(content)
	if len(content) > maxQuoted {
		return fmt.Sprintf("%d bytes, SHA-256 %.8x", len(content), sha256.Sum256([]byte(content)))
	}
	// JSON and XML are easier to read without a backslash before each quotation mark.
	return strings.ReplaceAll(strconv.Quote(content), `\"`, `"`)
}

func TestDescriptionsDifferOnlyIfContentDoes(t *testing.T) {
	o := outcome{masks: masksFor(t, testCase{}, time.Now())}
	long := strings.Repeat("x", 1000)
	for _, tt := range []struct {
		a, b string
		same bool
	}{
		{"a\n", "a\r\n", false},
		{"a\n", `a\n`, false},
		{long + "a", long + "b", false},
		{"2001-02-03", "2001-02-04", false},
		{long + "019b7ca9-8c88-7000-8000-000000000001", long + "019b7ca9-8c88-7000-8000-000000000002", true},
	} {
		if a, b := o.describe(tt.a), o.describe(tt.b); (a == b) != tt.same {
			t.Errorf("got %s and %s, want equal: %t", a, b, tt.same)
		}
	}
}

func TestDescriptionsAreTheSameOnEveryDay(t *testing.T) {
	c := testCase{Files: inputs{{Content: "ordered 2026-03-04"}}}
	const want = `"ordered 20260304, sent {yyyy-mm-dd}"`
	for _, today := range []string{"2026-03-03", "2026-03-05", "2031-12-31"} {
		now, err := time.Parse(time.DateOnly, today)
		must(t, err)
		o := outcome{masks: masksFor(t, c, now)}
		if got := o.describe("ordered 20260304, sent " + today); got != want {
			t.Errorf("on %s: got %s, want %s", today, got, want)
		}
	}
}
