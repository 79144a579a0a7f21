package database

import (
	"testing"
	"time"
)

func FuzzAsInstant(f *testing.F) {
	for text, want := range map[string]string{
		"2026-03-01T11:00:00.500+01:00": "2026-03-01T11:00:00.500+01:00",
		"2026-03-01 11:00:00.25+01":     "2026-03-01T11:00:00.25+01:00",
		"2026-03-01T11:00:00-0330":      "2026-03-01T11:00:00-03:30",
		"2026-03-01 11:00 UTC":          "2026-03-01T11:00:00Z",
		"2026-03-01 11:00:00":           "",
		"2026-03-01 11:00:00 CET":       "",
		"2026-02-30 11:00:00Z":          "",
		"2026-03-01":                    "",
		"2026-03-01+01:00":              "",
		"11:00:00Z":                     "",
	} {
		if got, ok := AsInstant(text); got != want || ok != (want != "") {
			f.Errorf("%q: got %q, %t, want %q", text, got, ok, want)
		}
		f.Add(text)
	}
	f.Add("2026-03-01 11:00+2460")
	f.Fuzz(func(t *testing.T, text string) {
		got, ok := AsInstant(text)
		if _, err := time.Parse(time.RFC3339Nano, got); ok && err != nil {
			t.Errorf("%q: %v", text, err)
		}
	})
}
