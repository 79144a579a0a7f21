package config

import (
	"errors"
	"strings"
	"testing"

	"github.com/spf13/pflag"
)

func TestTracingSection(t *testing.T) {
	parse := func(section string) (*Node, error) {
		return ParseNode("node.yaml", []byte("node: {name: a}\ntracing: "+section))
	}
	t.Setenv("COLLECTOR_TOKEN", "hunter2")
	n, err := parse(`{url: "http://localhost:4318", sample_ratio: 0.5, headers: {Authorization: "Bearer ${env:COLLECTOR_TOKEN}"}}`)
	if err != nil {
		t.Fatal(err)
	}
	if got := n.Tracing; got.URL != "http://localhost:4318/v1/traces" || *got.SampleRatio != 0.5 ||
		got.Headers["Authorization"].Reveal() != "Bearer hunter2" || strings.Contains(asJSON(t, n), "hunter2") {
		t.Errorf("got %s", asJSON(t, got))
	}
	if n, err := parse(`{url: "http://localhost", sample_ratio: 0}`); err != nil || *n.Tracing.SampleRatio != 0 {
		t.Errorf("a ratio of 0: got %v", err)
	}
	for section, want := range map[string]string{
		`{url: "localhost:4318"}`:                                "not an HTTP or HTTPS URL",
		`{url: "http://a:hunter2@localhost"}`:                    "tracing.headers",
		`{sample_ratio: 0.1}`:                                    "has no collector",
		`{url: "http://localhost", sample_ratio: 10}`:            "sample_ratio",
		`{url: "http://localhost", headers: {"a b": "hunter2"}}`: "not a valid HTTP header",
	} {
		if _, err := parse(section); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: got %v; want %q", section, err, want)
		}
	}
}

func TestTracingFlags(t *testing.T) {
	fs := pflag.NewFlagSet("run", pflag.ContinueOnError)
	if err := errors.Join(AddFlags(fs), fs.Parse([]string{"--node.name=a", "--tracing.url=http://localhost", "--tracing.sample-ratio=0.1"})); err != nil {
		t.Fatal(err)
	}
	if n, err := LoadNode("", WithFlags(fs)); err != nil || *n.Tracing.SampleRatio != 0.1 {
		t.Errorf("got %+v, %v", n, err)
	}
	if fs.Lookup("tracing.headers") != nil {
		t.Error("secret headers can be passed as an argument")
	}
}
