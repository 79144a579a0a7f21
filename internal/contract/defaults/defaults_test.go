package defaults

import (
	"reflect"
	"strings"
	"testing"

	"github.com/invopop/jsonschema"
)

const versionedSchema = `{"type":"object","properties":{` +
	`"tls":{"default":"none","x-fairlead-defaults":{"0.6":"auto"}},` +
	`"fast":{"x-fairlead-defaults":{"0.7":true,"0.8":false}},` +
	`"pause":{"x-fairlead-defaults":{"0.6":"30s","0.8":null}},` +
	`"order":{"default":"written","x-fairlead-defaults":{"0.4":"inferred"}},` +
	`"anything":true}}`

func TestUnsetPropertiesGetTheLatestValue(t *testing.T) {
	for given, want := range map[string]string{
		``:                           `{"fast":false,"tls":"auto"}`,
		`null`:                       `{"fast":false,"tls":"auto"}`,
		`{"tls":"none"}`:             `{"fast":false,"tls":"none"}`,
		`{"n":12345678901234567890}`: `{"fast":false,"n":12345678901234567890,"tls":"auto"}`,
		`[`:                          `[`,
	} {
		if got := string(Complete([]byte(versionedSchema), []byte(given))); got != want {
			t.Errorf("%s: got %s, want %s", given, got, want)
		}
	}
}

func TestSchemaShowsTheLatestValueInItsOwnOrder(t *testing.T) {
	want := strings.NewReplacer(`"default":"none"`, `"default":"auto"`, `"0.8":false}`, `"0.8":false},"default":false`).Replace(versionedSchema)
	if got := string(InSchema([]byte(versionedSchema))); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func marked[T any]() (*jsonschema.Schema, error) {
	s := (&jsonschema.Reflector{DoNotReference: true}).ReflectFromType(reflect.TypeFor[T]())
	return s, Mark(s, reflect.TypeFor[T]())
}

func TestLatestValueOfATagIsTheDefault(t *testing.T) {
	s, err := marked[struct {
		Order   string `json:"order" defaults:"0.4=input,0.6=sorted"`
		Old     string `json:"old" jsonschema:"default=a" defaults:"0.4=b"`
		Fold    bool   `json:"fold" defaults:"0.6=true,0.8=false"`
		Size    int    `json:"size" defaults:"0.6=7"`
		Foreign string `json:"foreign" defaults:"another library's tag"`
	}]()
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]any{"order": "sorted", "old": "a", "fold": false, "size": int64(7), "foreign": nil} {
		if got := s.Properties.Value(name).Default; got != want {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

func TestInvalidTagsAreRefused(t *testing.T) {
	_, wrongType := marked[struct {
		Field bool `json:"f" defaults:"0.6=maybe"`
	}]()
	_, wrongValue := marked[struct {
		Field string `json:"f" jsonschema:"enum=a" defaults:"0.6=b"`
	}]()
	for i, err := range []error{wrongType, wrongValue} {
		if err == nil || !strings.Contains(err.Error(), ".Field") {
			t.Errorf("tag %d: got %v, want an error that names the field", i, err)
		}
	}
}
