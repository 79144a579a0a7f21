// Command schema generates the JSON Schemas of node and deployment files, for editors, and the
// reference pages for configuration and adapters:
//
//	cd configs/schema && go generate
package main

//go:generate go run .

import (
	"context"
	"fmt"
	"os"

	"github.com/fairlead-io/fairlead/runtime/config"
)

func main() {
	if err := run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	if err := buildAdapters(ctx); err != nil {
		return err
	}
	files, err := adapterReferences(ctx)
	if err != nil {
		return err
	}
	for name, generate := range schemas() {
		if files[name], err = generate(); err != nil {
			return err
		}
	}
	for name, data := range files {
		if err := os.WriteFile(name, data, 0o644); err != nil {
			return err
		}
	}
	return nil
}

// schemas maps the files that are generated from the configuration types to their generators.
func schemas() map[string]func() ([]byte, error) {
	return map[string]func() ([]byte, error){
		"node.json":       config.NodeSchema,
		"deployment.json": editorSchema,
		repository + "/docs/reference/configuration.md": reference,
	}
}
