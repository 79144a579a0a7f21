//go:build linux

package regression

import (
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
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
	dateMask("2006-01-02", "{yyyy-mm-dd}"),
	dateMask("2006/01/02", "{yyyy/mm/dd}"),
	dateMask("20060102", "{yyyymmdd}"),
}

// dateMask matches today's date in any time zone, even if the test runs past midnight.
func dateMask(layout, with string) mask {
	var dates []string
	for _, days := range []int{-1, 0, 1} {
		dates = append(dates, time.Now().UTC().AddDate(0, 0, days).Format(layout))
	}
	return mask{regexp.MustCompile(strings.Join(dates, "|")), with}
}

// observe reads the run's files and stand-ins.
func (r *run) observe() (outcome, error) {
	o := outcome{ordered: r.isOrdered(), masks: slices.Clone(commonMasks)}
	for _, pattern := range r.Mask {
		o.masks = append(o.masks, mask{regexp.MustCompile(pattern), "{masked}"})
	}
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
	if err := r.node.arrivals.update(); err != nil {
		return err
	}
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
			o.addArrival(name, r.node.arrivals.position(file), content)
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
	o := outcome{masks: commonMasks}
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
