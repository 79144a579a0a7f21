package timelayout

import (
	"testing"
	"time"
)

var moment = time.Date(2026, time.March, 4, 17, 8, 9, 12345678, time.UTC)

func TestPatternsAreFormatted(t *testing.T) {
	for layout, want := range map[string]string{
		"yyyyMMdd":                     "20260304",
		"yyyy/MM/dd":                   "2026/03/04",
		"yy_MM_dd":                     "26_03_04",
		"dd_yyyy":                      "04_2026",
		"dd-MMM-yyyy":                  "04-Mar-2026",
		"MMMM":                         "March",
		"yyyyMMddHHmmssfff":            "20260304170809012",
		"HHmmss.ffffff":                "170809.012345",
		"ss.MM":                        "09.03",
		"yyyyMMddTHHmmssZ":             "20260304T170809Z",
		"yyyy-MM-dd'T'HH:mm:ss.SSS'Z'": "2026-03-04T17:08:09.012Z",
	} {
		if got := Parse(layout).Format(moment); got != want || !HasTime(layout) || Ignored(layout) != nil {
			t.Errorf("%s gives %q and ignores %q, want %q", layout, got, Ignored(layout), want)
		}
	}
}

func TestAmbiguousPatternsHaveNoTime(t *testing.T) {
	for layout, want := range map[string]string{
		"YYYYMMDD":       "yyyyMMdd",
		"yyyymmdd":       "yyyyMMdd",
		"yyyyMMddHHMMSS": "yyyyMMddHHmmss",
		"hh:mm:ss.SSS":   "HH:mm:ss.SSS",
		"d":              "",
		"yyyyddd":        "",
		"RFC3339":        "",
		"ISO8601":        "",
		"date":           "",
		"-":              "",
		"'/srv/'yyyy":    "",
		"'T':/yyyy":      "",
	} {
		got, ok := Suggest(layout)
		if HasTime(layout) || ok != (want != "") || ok && got != want {
			t.Errorf("%s: has a time: %v; got the suggestion %q, %v, want %q", layout, HasTime(layout), got, ok, want)
		}
	}
}

func TestStrayNumbers(t *testing.T) {
	for _, layout := range []string{time.RFC3339Nano, time.RFC1123Z, time.Kitchen, time.StampMilli, "20060102150405.000", "06002", "2006-1-2"} {
		if stray := StrayNumbers(layout); len(stray) > 0 || !HasTime(layout) {
			t.Errorf("%s: got the stray numbers %q; has a time: %v", layout, stray, HasTime(layout))
		}
	}
	if stray := StrayNumbers("2024-01-31"); len(stray) != 2 {
		t.Errorf("got %q, want 2024 and 31", stray)
	}
}

func FuzzGoLayoutsKeepTheirResult(f *testing.F) {
	for _, layout := range []string{time.RFC3339Nano, time.UnixDate, "2006-MM-dd", "yyyyMMdd_01", "ss.000", "MMM Mon", "HH PM", "{"} {
		f.Add(layout)
	}
	f.Fuzz(func(t *testing.T, layout string) {
		want := sample.Format(layout)
		if got := Parse(layout).Format(sample); want != layout && got != want {
			t.Errorf("%q gives %q, want %q", layout, got, want)
		}
	})
}
