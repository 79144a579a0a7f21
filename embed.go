// Package fairlead embeds the parts of the manual that commands use. It is at the module's root because
// a package can embed only the files below it. The packages for import are under sdk and runtime.
package fairlead

import "embed"

// Recipes has the directories docs/recipes and configs/recipes. Their layout may change.
//
//go:embed docs/recipes configs/recipes
var Recipes embed.FS

// Manual has every page and picture of the manual, under its path in the repository.
//
//go:embed *.md docs plugins/*/README.md plugins/steps/docs sdk/python/README.md
//go:embed configs/recipes/README.md configs/recipes/*/README.md
var Manual embed.FS
