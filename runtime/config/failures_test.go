package config

import (
	"errors"
	"strings"
	"testing"
)

func TestAdapterThatDoesNotStartIsNotCalledMissing(t *testing.T) {
	facts := testFacts()
	delete(facts.Adapters, "disk")
	facts.Failures = map[string]error{"disk": errors.New("mkdir /tmp/x: permission denied")}
	_, err := ParseDeployment("app.yaml", file(placing+"}\n"), facts)
	if err == nil || !strings.Contains(err.Error(), "does not start: mkdir /tmp/x") || strings.Contains(err.Error(), "there is no adapter") {
		t.Errorf("got %v", err)
	}
}
