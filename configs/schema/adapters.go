package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/handler"
)

const (
	repository   = "../.."
	binaries     = repository + "/bin/adapters"
	adapterPages = repository + "/docs/reference/adapters"

	buildTimeout = 10 * time.Minute
	scanTimeout  = 2 * time.Minute
)

// buildAdapters updates the binaries that adapterReferences reads.
func buildAdapters(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, buildTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "make", "-s", "-C", repository, "all")
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("build the adapters: %w", err)
	}
	return nil
}

// adapterReferences returns a page for each adapter in plugins/ and for the common properties, by file name.
func adapterReferences(ctx context.Context) (map[string][]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, scanTimeout)
	defer cancel()
	pages := map[string][]byte{}
	common := commonRows{}
	for _, b := range handler.Scan(ctx, []string{binaries}, nil) {
		if _, err := os.Stat(filepath.Join(repository, "plugins", b.Name)); err != nil {
			continue // installed from elsewhere
		}
		page, err := adapterReference(b, common)
		if err != nil {
			return nil, fmt.Errorf("adapter %s: %w", b.Name, err)
		}
		pages[adapterPages+"/"+b.Name+".md"] = page
	}
	pages[adapterPages+"/"+commonPage] = common.page()
	return pages, nil
}

func adapterReference(b handler.Binary, common commonRows) ([]byte, error) {
	if b.Err != nil {
		return nil, b.Err
	}
	if b.Receive == nil && b.Send == nil {
		return stepReference(b)
	}
	var page strings.Builder
	fmt.Fprintf(&page, "%s# The `%s` adapter\n\n%s\n\n", generatedNotice, b.Name, b.Summary)
	fmt.Fprintf(&page, "These properties go under `endpoint`. For examples and behavior, see the [adapter's guide](../../../plugins/%s/README.md).\n", b.Name)
	for _, side := range []struct {
		title string
		*handler.Side
	}{{"Receive location", b.Receive}, {"Send port", b.Send}} {
		if side.Side == nil {
			continue
		}
		var root described
		if err := json.Unmarshal(side.Schema, &root); err != nil {
			return nil, fmt.Errorf("parse schema: %w", err)
		}
		if root.Properties.Len() == 0 {
			fmt.Fprintf(&page, "\n## %s\n\nThere are no properties. Use `endpoint: {}`.\n", side.title)
			continue
		}
		fmt.Fprintf(&page, "\n## %s\n%s", side.title, tableHead)
		var table strings.Builder
		if err := root.rows(&table, ""); err != nil {
			return nil, err
		}
		page.WriteString(common.extract(table.String()))
		writeContext(&page, root.Context)
	}
	return []byte(page.String()), nil
}

func writeContext(page *strings.Builder, names []string) {
	if len(names) > 0 {
		list := "`" + strings.Join(names, "`, `") + "`"
		fmt.Fprintf(page, "\nContext properties for routes and placeholders: %s.\n", strings.ReplaceAll(list, ".`", ".*`"))
	}
}
