// Package fairlead embeds the parts of the manual that commands use. It is at the module's root because
// a package can embed only the files below it. The packages for import are under sdk and runtime.
package fairlead

import "embed"

// Recipes has the directories docs/recipes and configs/recipes. Their layout may change.
//
//go:embed docs/recipes configs/recipes
var Recipes embed.FS

// Manual has the manual's pages, its pictures and the examples that it links to, under their paths in the repository.
//
//go:embed *.md docs plugins/*/README.md plugins/steps/docs sdk/python/README.md
//go:embed LICENSE configs/*.yaml configs/grafana configs/prometheus configs/recipes configs/systemd
//go:embed packaging/*.yaml packaging/ansible/fairlead.yml packaging/ansible/node.yaml.j2 packaging/helm/fairlead/values.yaml
//go:embed sdk/python/examples/*.py sdk/python/examples/*.yaml
var Manual embed.FS
