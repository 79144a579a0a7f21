// Package fairlead embeds the parts of the manual that commands use. It is at the module's root because
// a package can embed only the files below it. The packages for import are under sdk and runtime.
package fairlead

import "embed"

// Recipes has the directories docs/recipes and configs/recipes. Their layout may change.
//
//go:embed docs/recipes configs/recipes
var Recipes embed.FS

// UpgradeSteps is the upgrade guide. Its layout may change.
//
// Deprecated: The steps for each release are in [BehaviorChanges].
//
//go:embed docs/how-to/upgrade.md
var UpgradeSteps string

// BehaviorChanges has each release's steps and changes, for fairlead upgrade preview. Its layout may change.
//
//go:embed docs/reference/compatibility.md
var BehaviorChanges string
