package objects

import (
	"context"
	"io/fs"
	"strings"
	"testing"

	"github.com/google/uuid"

	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// deliveries is a store that knows only which delivery wrote each key.
type deliveries struct {
	Store
	byKey map[string]string
}

func (d deliveries) Stat(_ context.Context, key string) (Object, error) {
	id, ok := d.byKey[key]
	if !ok {
		return Object{}, fs.ErrNotExist
	}
	return Object{Key: key, Metadata: map[string]string{deliveryKey: id}}, nil
}

func TestFallbackKeyKeepsACompoundExtensionWithoutDuplicates(t *testing.T) {
	name, err := sdk.ParseTemplate("a.json.gz")
	if err != nil {
		t.Fatal(err)
	}
	store := deliveries{byKey: map[string]string{"a.json.gz": "another"}}
	k := Service{}.NewSink(Port{Name: name, IfExists: files.ExistsRename}, store, sdk.Env{}).(*sink)
	m := &sdk.Message{ID: uuid.Must(uuid.NewV7()).String(), Redelivered: true}
	keys, err := k.keys(m)
	if err != nil {
		t.Fatal(err)
	}
	suffix := strings.TrimPrefix(files.MarkedName("x", m.ID), "x")
	if r, err := k.choose(t.Context(), m, keys); err != nil || r.Key != "a"+suffix+".json.gz" {
		t.Errorf("got %+v, %v, want a key that ends in .json.gz", r, err)
	}
	former := "a.json" + suffix + ".gz"
	store.byKey[former] = m.ID
	if r, err := k.choose(t.Context(), m, keys); err != nil || r.Key != former || !r.Skipped {
		t.Errorf("got %+v, %v, want the object of an earlier release to count", r, err)
	}
}
