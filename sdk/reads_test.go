package sdk

import (
	"strings"
	"testing"
)

type bucketProperties struct {
	Prefix string `json:"prefix" destination:"path"`
}

func (bucketProperties) Reads() Reads { return Reads{Directory: "prefix"} }

type misspelledProperties struct{ bucketProperties }

func (misspelledProperties) Reads() Reads { return Reads{Keeps: "after=keep"} }

func TestSchemaDeclaresReadsAndDestinations(t *testing.T) {
	schema, err := Schema[bucketProperties]()
	for _, want := range []string{`"x-fairlead-reads":{"directory":"prefix"}`, `"x-fairlead-destination":"path"`} {
		if err != nil || !strings.Contains(string(schema), want) {
			t.Errorf("got %s, %v, want %s", schema, err, want)
		}
	}
	if _, err := Schema[misspelledProperties](); err == nil || !strings.Contains(err.Error(), `no such property "after"`) {
		t.Errorf("got %v, want an error that names the property", err)
	}
}
