package defaults

import (
	"encoding/json"
	"maps"
	"reflect"
	"strings"
	"testing"

	"github.com/invopop/jsonschema"
)

func markedTable[T any](t *testing.T) (Table, error) {
	t.Helper()
	s := (&jsonschema.Reflector{DoNotReference: true}).ReflectFromType(reflect.TypeFor[T]())
	if err := Mark(s, reflect.TypeFor[T]()); err != nil {
		return nil, err
	}
	data, err := json.Marshal(s)
	return Of(data), err
}

func TestAVersionAddsOnlyItsOwnValuesToUnsetSettings(t *testing.T) {
	table, err := markedTable[struct {
		Anything any    `json:"anything"`
		Order    string `json:"order" defaults:"0.4=input,0.6=sorted"`
		Fold     bool   `json:"fold" defaults:"0.6=true"`
		Size     int    `json:"size" defaults:"0.6=7"`
		Foreign  string `json:"foreign" defaults:"another library's tag"`
	}](t)
	if err != nil {
		t.Fatal(err)
	}
	given := map[string]any{"fold": false}
	for version, want := range map[string]map[string]any{
		"":    {"fold": false},
		"0.4": {"fold": false, "order": "input"},
		"0.5": {"fold": false},
		"0.6": {"fold": false, "order": "sorted", "size": 7.0},
	} {
		if got := table.Apply(version, given); !maps.Equal(got, want) {
			t.Errorf("version %q: got %v, want %v", version, got, want)
		}
	}
	if len(given) != 1 {
		t.Errorf("the given settings were modified: %v", given)
	}
}

func TestAValueAlsoAppliesToLaterVersions(t *testing.T) {
	known := Versions
	t.Cleanup(func() { Versions = known })
	Versions = []string{"0.4", "0.5", "0.6", "0.7", "0.8"}
	row := Row{"0.6": "a", "0.8": "b"}
	if got := []any{row.At("0.4"), row.At("0.7"), row.At("0.8")}; !reflect.DeepEqual(got, []any{nil, "a", "b"}) {
		t.Errorf("got %v, want nothing, a and b", got)
	}
}

func TestInvalidTagsAreRefused(t *testing.T) {
	_, wrongType := markedTable[struct {
		Field bool `json:"f" defaults:"0.6=maybe"`
	}](t)
	_, wrongValue := markedTable[struct {
		Field string `json:"f" jsonschema:"enum=a" defaults:"0.6=b"`
	}](t)
	_, implied := markedTable[struct {
		Field string `json:"f" defaults:"0.5=a"`
	}](t)
	for i, err := range []error{wrongType, wrongValue, implied} {
		if err == nil || !strings.Contains(err.Error(), ".Field") {
			t.Errorf("tag %d: got %v, want an error that names the field", i, err)
		}
	}
}
