package main

import (
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"os"
	"slices"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestOpenFileIsNeitherReadNorDeleted(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	server, ctx := startSamba(t).another(t), t.Context()
	encoded, err := json.Marshal(server.with(map[string]any{"connections": 1, "after_delivery": "delete", "pattern": "*", "max_depth": 1}))
	must(err)
	var p receiveProperties
	must(json.Unmarshal(encoded, &p))
	source, err := openSource(ctx, p, sdk.Env{Log: slog.New(slog.DiscardHandler)})
	must(err)
	defer source.Close()
	writer := server.client(t)

	list := func() sdk.Item {
		t.Helper()
		items, err := source.List(ctx)
		if err != nil || len(items) != 1 {
			t.Fatalf("listed %v, %v; want one file", items, err)
		}
		return items[0]
	}
	read := func(item sdk.Item) (all []byte, err error) {
		content, err := source.Open(ctx, item)
		if err != nil {
			return nil, err
		}
		for part, partErr := range content.Parts {
			must(partErr)
			all, err = io.ReadAll(part.Reader)
		}
		return all, errors.Join(err, content.Close())
	}

	name := server.folder + "/scan.pdf"
	f, err := writer.Create(ctx, name)
	must(err)
	if got, err := read(list()); !sdk.IsBusy(err) {
		t.Fatalf("read %q, %v while the writer has the file open; want busy", got, err)
	}
	_, err = io.WriteString(f, "page 1")
	must(errors.Join(err, f.Close()))
	item := list()
	if got, err := read(item); err != nil || string(got) != "page 1" {
		t.Fatalf("read %q, %v after the writer closed the file", got, err)
	}

	// The writer returns. Size and time must not be trusted until it has closed the file again.
	f, err = writer.Append(ctx, name, 0)
	must(err)
	if _, err := (sourceShare{writer}).Stat(ctx, name); !sdk.IsBusy(err) {
		t.Errorf("stat of an open file: %v, want busy", err)
	}
	if err := source.Settle(ctx, item); !sdk.IsBusy(err) {
		t.Errorf("settling an open file: %v, want busy", err)
	}
	_, err = io.WriteString(f, ", page 2")
	must(errors.Join(err, f.Close()))
	if err := source.Settle(ctx, item); !sdk.IsGone(err) {
		t.Errorf("settling a file that has grown: %v, want gone", err)
	}
	got, err := os.ReadFile(server.path("scan.pdf"))
	if names := server.names(t); err != nil || string(got) != "page 1, page 2" || !slices.Equal(names, []string{"scan.pdf"}) {
		t.Errorf("the share has %v with %q, %v; want the complete file", names, got, err)
	}
}
