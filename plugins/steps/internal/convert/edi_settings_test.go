package convert

import (
	"reflect"
	"slices"
	"strings"
	"testing"
)

func TestEDIAcceptsEverySettingThatTheDefaultsAdd(t *testing.T) {
	for _, f := range reflect.VisibleFields(reflect.TypeFor[settings]()) {
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.Tag.Get("defaults") != "" && !slices.Contains(settings{}.ediSettingNames(), name) {
			t.Errorf("%s would make every EDI conversion invalid; add it to ediSettingNames", name)
		}
	}
}
