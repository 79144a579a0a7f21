package config

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// endpointWith returns the schema of an endpoint whose keys all have one schema.
func endpointWith(property string, keys ...string) map[string]any {
	all := map[string]any{}
	for _, key := range keys {
		all[key] = json.RawMessage(property)
	}
	return map[string]any{"type": "object", "properties": all, "additionalProperties": false}
}

// errorAt returns the first error about a key, or about the file's syntax.
func errorAt(text string, facts Facts, key string) *Finding {
	_, err := ParseDeployment("app.yaml", []byte(text), facts)
	findings, _ := errors.AsType[Findings](err)
	for _, f := range findings {
		path, _, _ := strings.Cut(f.Path, "[")
		if f.Severity == Error && (path == "" || strings.HasSuffix(path, "."+key)) {
			return &f
		}
	}
	return nil
}

func endpointError(endpoint map[string]any, key, value string) *Finding {
	data, _ := json.Marshal(endpoint)
	facts := Facts{Adapters: map[string]AdapterFacts{"any": {SendSchema: data}}}
	return errorAt("send_ports:\n  out:\n    adapter: any\n    endpoint:\n      "+key+": "+value+"\n", facts, key)
}

// valueHints has each kind of hint that offers a value, and how a user would then write that value.
var valueHints = map[string]string{
	`^use (\S+) without quotes$`:                 "$1",
	`^use (\S+) or (more|less), without quotes$`: "$1",
	`^use (\[.*\])$`:                             "$1",
	`^use ("[^"]*").*`:                           "$1",
	`^use a list with any of ("[^"]*").*`:        "[$1]",
	`^use (\d+) or \d+.*`:                        "$1",
	`^use (\d+/s),.*`:                            "$1",
	`^use at least (\S+)$`:                       "$1",
	`^put it in quotes: (.*)`:                    "$1",
	`^add the unit, as in (.*)`:                  "$1",
	`^for example, (.*?)( or .*)?$`:              "$1",
	`^did you mean (.*)\?$`:                      "$1",
}

func hintedValue(f *Finding) (value, kind string) {
	for pattern, template := range valueHints {
		if hint := regexp.MustCompile(pattern); f != nil && hint.MatchString(f.Remedy) {
			return hint.ReplaceAllString(f.Remedy, template), pattern
		}
	}
	return "", ""
}

func TestFollowingAValueHintRemovesTheError(t *testing.T) {
	applied := map[string]bool{}
	follow := func(name, guess string, check func(value string) *Finding) {
		first := check(guess)
		if value, kind := hintedValue(first); kind != "" {
			applied[kind] = true
			if next := check(value); next != nil {
				t.Errorf("%s: %s: %q leads to: %v", name, guess, first.Remedy, next)
			}
		}
	}
	for _, property := range []string{
		`{"type": "string"}`,
		`{"type": "boolean"}`,
		`{"type": "integer", "minimum": 1, "maximum": 64}`,
		`{"type": "string", "enum": ["none", "explicit", "implicit"]}`,
		`{"type": "string", "enum": ["1.1", "1.2"]}`,
		`{"type": "string", "pattern": "^0[0-7]{3}$", "examples": ["0640"]}`,
		fmt.Sprintf(`{"type": "string", "pattern": %q}`, durationPattern),
		`{"type": "array", "items": {"type": "string"}}`,
		`{"type": "array", "items": {"type": "integer"}}`,
		`{"type": "array", "items": {"type": "string", "enum": ["GET", "POST"]}}`,
	} {
		for _, guess := range []string{`false`, `true`, `30`, `-1`, `1.1`, `"yes"`, `"010"`, `"-5"`, `"1.5"`, `"999"`, `"*.tmp"`, `"a: b, #c"`, `nonee`} {
			follow(property, guess, func(value string) *Finding { return endpointError(endpointWith(property, "key"), "key", value) })
		}
	}
	for _, c := range []struct{ file, key, guess string }{
		{"send_ports: {out: {adapter: ftp, rate: %s}}", "rate", "50"},
		{"hosts: {h: {limits: {memory: %s}}}", "memory", "512MB"},
		{"hosts: {h: {clustered: true, failover: {retry_after: %s}}}", "retry_after", "0s"},
	} {
		follow(c.key, c.guess, func(value string) *Finding { return errorAt(fmt.Sprintf(c.file, value), testFacts(), c.key) })
	}
	for kind := range valueHints {
		if !applied[kind] {
			t.Errorf("no hint matched %s", kind)
		}
	}
}

func TestGuessedKeysLeadToTheRightOnes(t *testing.T) {
	const files = "descending directory exclude exclude_directories include_hidden max_size min_age pattern sort"
	keys := map[string][]string{
		"file":  strings.Fields(files),
		"sftp":  strings.Fields(files + " address host_keys user"),
		"queue": {"broker", "ca_file", "tls"},
	}
	for i := range 40 { // a long list must stay complete
		keys["sftp"] = append(keys["sftp"], fmt.Sprint("option", i))
	}
	for _, c := range []struct{ adapters, guess, key, hint string }{
		{"file sftp", "include", "pattern", "did you mean pattern?"},
		{"sftp", "patern", "pattern", "did you mean pattern?"},
		{"sftp", "host", "address", "did you mean address?"},
		{"queue", "host", "broker", "did you mean broker?"},
		{"queue", "tls_verify", "ca_file", "did you mean ca_file?"},
		{"sftp", "userName", "user", "did you mean user?"},
		{"sftp", "port", "address", "after the host in address"},
		{"file", "port", "", "known keys"},
		{"file", "include_directories", "", "known keys"},
		{"file", "min_size", "", "known keys"},
		{"file", "max_age", "", "known keys"},
		{"file", "ascending", "", "known keys"},
		{"sftp", "cheese", "user", " user"},
	} {
		for adapter := range strings.FieldsSeq(c.adapters) {
			endpoint := endpointWith(`{"type": "string"}`, keys[adapter]...)
			if f := endpointError(endpoint, c.guess, "a"); f == nil || !strings.Contains(f.Remedy, c.hint) {
				t.Errorf("%s: %s: got %v, want %q", adapter, c.guess, f, c.hint)
			}
			if c.key != "" && endpointError(endpoint, c.key, "a:21") != nil {
				t.Errorf("%s rejects the suggested key %s", adapter, c.key)
			}
		}
	}
}

func TestRemoveIsNoMisspellingOfMove(t *testing.T) {
	if got := didYouMean("remove", []string{"delete", "keep", "move"}); got != "" {
		t.Errorf("got %q, want no suggestion", got)
	}
}
