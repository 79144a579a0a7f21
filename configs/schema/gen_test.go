package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"
)

func TestSchemasAreCurrent(t *testing.T) {
	for name, schema := range schemas() {
		want, err := schema()
		if err != nil {
			t.Fatalf("make %s: %v", name, err)
		}
		got, err := os.ReadFile(name)
		if err != nil {
			t.Fatalf("read %s: %v", name, err)
		}
		if !bytes.Equal(got, want) {
			t.Errorf("%s is out of date; run: cd configs/schema && go generate", name)
		}
	}
}

func TestAdapterReferencesAreCurrent(t *testing.T) {
	if _, err := os.Stat(binaries); err != nil || testing.Short() {
		t.Skip("needs all the adapters: run make, and test without -short")
	}
	pages, err := adapterReferences(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	sources, _ := filepath.Glob(repository + "/plugins/*/main.go")
	committed, _ := filepath.Glob(adapterPages + "/*.md")
	built := len(pages) - 1 // without commonPage
	if built != len(sources) || built != len(committed)-1 {
		t.Errorf("%d adapters are built, but plugins/ has %d and there are %d adapter pages", built, len(sources), len(committed)-1)
	}
	for name, want := range pages {
		if got, _ := os.ReadFile(name); !bytes.Equal(got, want) {
			t.Errorf("%s is out of date; run: cd configs/schema && go generate", name)
		}
	}
}
