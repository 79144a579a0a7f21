package config

import (
	"errors"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/fairlead-io/fairlead/internal/lib/bom"
)

func TestAlternativeSpellingsAreNormalized(t *testing.T) {
	for text, want := range map[string]string{
		"1d": "24h0m0s", "30 s": "30s", "5 minutes": "5m0s", "1 hour 30 min": "1h30m0s", "1.5 days": "36h0m0s", "30s": "", "soon": "", "5 m 3": "", "99999999d": "", "-1d": "",
	} {
		if got, _ := normalizeDuration(text); got != want {
			t.Errorf("duration %q: got %q, want %q", text, got, want)
		}
	}
	for text, want := range map[string]string{
		"6:00-22:00": "06:00-22:00", "Monday-Friday 6-22": "Mon-Fri 06:00-22:00", "mon - fri 6:30 – 22:00, Saturdays 8:00-12:00": "Mon-Fri 06:30-22:00, Sat 08:00-12:00",
		"Wednesday 8-9": "Wed 08:00-09:00", "06:00-22:00": "06:00-22:00",
	} {
		if got, _ := normalizeWindow(text); got != want {
			t.Errorf("window %q: got %q, want %q", text, got, want)
		}
	}
	for text, want := range map[string]string{"0 6 * * 7": "0 6 * * 0", "0 6 * * 5-7": "0 6 * * 5-6,0", "7 7 * * 1-7": "7 7 * * 0-6", "7 7 7 7 1": ""} {
		if got, _ := normalizeCron(text); got != want {
			t.Errorf("cron %q: got %q, want %q", text, got, want)
		}
	}
	for text, want := range map[string]string{"50/min": "50/m", "50 per second": "50/s", "2/hours": "2/h", "50/day": "", "50": ""} {
		if got, _ := normalizeRate(text); got != want {
			t.Errorf("rate %q: got %q, want %q", text, got, want)
		}
	}
	for name, zone := range windowsZones {
		if _, err := time.LoadLocation(zone); err != nil || name != strings.ToLower(name) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestDeploymentAcceptsAlternativeSpellings(t *testing.T) {
	typed := strings.Replace(goodDeployment, "adapter: ftp", `adapter: ftp
    attention_after: 1 d
    schedule: {every: 1 min, max_bytes: 5 MiB, window: "Monday-Friday 6:00-22:00", timezone: W. Europe Standard Time}`, 1)
	typed = strings.Replace(typed, "clustered: true", "clustered: true, limits: {memory: 256MiB}", 1)
	clean := strings.Replace(goodDeployment, "adapter: ftp", `adapter: ftp
    attention_after: 24h
    schedule: {every: 1m, max_bytes: 5242880, window: "Mon-Fri 06:00-22:00", timezone: Europe/Berlin}`, 1)
	clean = strings.Replace(clean, "clustered: true", "clustered: true, limits: {memory: 268435456}", 1)
	if got, want := asJSON(t, mustParse(t, typed)), asJSON(t, mustParse(t, clean)); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestAmbiguousValuesAreRejected(t *testing.T) {
	for text, want := range map[string]string{
		"hosts: {a: {clustered: true}}\nsend_ports:\n  out: {host: a, adapter: x, endpoint: {}, rate: 50}\n":                    "rate: 50 has no time unit; use 50/s, 50/m or 50/h",
		"hosts: {a: {clustered: true}}\nsend_ports:\n  out:\n    host: a\n    adapter: x\n    endpoint: {name: {{ftp.name}}}\n": `6:22: a string that starts with {{ needs quotes; use "{{ftp.name}}"`,
		"hosts:\n  a: {clustered: true}\nsend_ports:\n  out:\n    host: a\n   adapter: x\n    endpoint: {}\n":                   "6:4: is indented by 3 spaces, which matches no enclosing level; align it with its sibling keys",
	} {
		_, err := ParseDeployment("app.yaml", []byte(text), Facts{})
		var found Findings
		if !errors.As(err, &found) || !strings.Contains(err.Error(), want) || found.Errors() != 1 {
			t.Errorf("got %v, want one finding: %s", err, want)
		}
	}
}

func TestUTF16IsRead(t *testing.T) {
	wide := []byte{0xff, 0xfe}
	for _, unit := range utf16.Encode([]rune("hosts: {} # größer")) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	if got := string(bom.Strip(wide)); got != "hosts: {} # größer" {
		t.Errorf("got %q", got)
	}
	if got := string(bom.Strip([]byte("hosts: {}"))); got != "hosts: {}" {
		t.Errorf("got %q", got)
	}
}
