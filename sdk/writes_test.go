package sdk

import (
	"strings"
	"testing"
)

type uploadProperties struct {
	Prefix string `json:"prefix"`
}

func (uploadProperties) Writes() Writes { return Writes{Directory: "prefix"} }

func TestSendSchemaDeclaresWritesBesideOnePart(t *testing.T) {
	schema, err := sendSchema[uploadProperties](true)
	for _, want := range []string{`"x-fairlead-writes":{"directory":"prefix"}`, `"x-fairlead-one-part":true`} {
		if err != nil || !strings.Contains(string(schema), want) {
			t.Errorf("got %s, %v, want %s", schema, err, want)
		}
	}
}
