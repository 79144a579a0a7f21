package config

import (
	"strings"
	"testing"
	"time"
)

func parseHostKeys(keys string) (*Deployment, error) {
	return ParseDeployment("d.yaml", []byte("hosts: {h: {clustered: true, "+keys+"}}"), Facts{})
}

func TestInvalidDependencies(t *testing.T) {
	for keys, want := range map[string]string{
		`depends_on: [{every: 1s}]`:                   "exactly one",
		`depends_on: [{mount: /a, port: "b:1"}]`:      "exactly one",
		`depends_on: [{mount: a}]`:                    "absolute",
		`depends_on: [{mount: /a}, {mount: /a}]`:      "twice",
		`depends_on: [{port: "1414"}]`:                "HOST:PORT",
		`depends_on: [{command: [/bin/true]}]`:        "command_dir",
		`depends_on: [{command: [a, "${secret:b}"]}]`: "references",
		`depends_on: [{mount: /a, every: 0s}]`:        "out of range",
		`depends_on: [{mount: /a, timeout: 0}]`:       "timeout",
		`start_timeout: 10ms`:                         "out of range",
	} {
		if _, err := parseHostKeys(keys); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}

func TestDependencyDefaultsAndNames(t *testing.T) {
	d, err := parseHostKeys(`depends_on: [{command: [check, a]}, {command: [check, b]}]`)
	if err != nil {
		t.Fatal(err)
	}
	all := d.Groups()[0].Dependencies
	if b := all[1]; b.Name != "command check (2)" || b.ID == all[0].ID || b.Every.D() != 5*time.Second || b.Timeout != b.Every || b.Threshold != 3 {
		t.Errorf("got %+v", all)
	}
}
