package sealed

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/runtime/exchange"
	"github.com/fairlead-io/fairlead/runtime/kept"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

type keys struct {
	current string
	err     error
}

func (k keys) CurrentStorageKey(context.Context) (string, error) { return k.current, k.err }
func (k keys) StorageKey(string) (string, error)                 { return "value", k.err }

func TestCredentialsAreStoredEncrypted(t *testing.T) {
	log := slog.New(slog.DiscardHandler)
	disk, err := kept.Open(t.TempDir(), 1<<20, log)
	if err != nil {
		t.Fatal(err)
	}
	with := func(k keys) exchange.ContentStore {
		return (&Sealer{Keys: k, Hide: credential.Names(nil).Properties, Log: log}).Wrap(disk)
	}
	want := map[string]string{"http.query": "a=1&api_key=hunter2", "http.header.x-functions-key": "hunter2"}
	c := kept.Copy{Record: "r", Item: &adapterpb.Item{Key: "k", Context: maps.Clone(want)}, Content: &adapterpb.Content{}}
	away := keys{err: errors.New("no quorum")}
	if with(away).Put(t.Context(), c) == nil {
		t.Error("an item that its sender can repeat was stored without a key")
	}
	c.Only = true
	for _, k := range []keys{away, {current: "one"}} {
		if err := with(k).Put(t.Context(), c); err != nil {
			t.Fatal(err)
		}
		_, content, _ := disk.Find(t.Context(), "r", "k")
		if stored := fmt.Sprint(disk.Items("r")[0].Item, content); strings.Contains(stored, "hunter2") != (k.current == "") {
			t.Errorf("with %+v, the store has %s", k, stored)
		}
		if got := with(k).Items("r")[0].Item.GetContext(); !maps.Equal(got, want) {
			t.Errorf("with %+v, got %v, want %v", k, got, want)
		}
	}
	if _, got, err := with(keys{}).Find(t.Context(), "r", "k"); !maps.Equal(got.GetContext(), want) {
		t.Errorf("got %v, %v, want %v", got, err, want)
	}
	for k, temporary := range map[keys]bool{away: true, {err: fs.ErrNotExist}: false} {
		if _, _, err := with(k).Find(t.Context(), "r", "k"); err == nil || errors.Is(err, kept.ErrUnavailable) != temporary {
			t.Errorf("with %+v, got %v", k, err)
		}
	}
}
