package config

import (
	"context"
	"strings"

	"github.com/fairlead-io/fairlead/internal/steps/commanddir"
)

// ReferencesIn returns the distinct references in an endpoint's properties, such as ${env:HOME}.
func ReferencesIn(properties any) []string {
	found := map[string]bool{}
	eachReference(properties, func(r reference) { found["${"+r.kind+":"+r.argument+"}"] = true })
	return sortedKeys(found)
}

// CheckReference returns an error if this node cannot resolve a reference from [ReferencesIn]. It
// only looks for the program of a ${command:}, and does not run it.
func (o Resolver) CheckReference(ctx context.Context, reference string) error {
	line, isCommand := strings.CutPrefix(strings.TrimSuffix(reference, "}"), "${command:")
	if !isCommand || o.CommandDir == "" {
		_, err := o.Text(ctx, reference)
		return err
	}
	name, _, _ := strings.Cut(line, " ")
	_, err := commanddir.Find(o.CommandDir, name)
	return err
}
