// Package builtin resolves name conflicts between Fairlead's plugins and custom ones.
//
// A custom adapter or step may be older than the built-in one of the same name, and an upgrade must
// not replace it. Add the name of every new adapter and step here.
package builtin

import (
	"debug/buildinfo"
	"os"
	"slices"
)

// StepsPlugin provides the built-in steps.
const StepsPlugin = "steps"

var (
	// packaging/preinstall has the same list.
	addedAdapters = []string{"as2", "azureblob", "http-poll", "s3"}
	addedSteps    = []string{"assemble", "disassemble", "mime", "registry", "soap", "transform", "xlsx", "xsd", "xslt"}
)

// StepYields reports whether a plugin's step is ignored if another plugin has one of that name.
func StepYields(plugin, step string) bool {
	return plugin == StepsPlugin && slices.Contains(addedSteps, step)
}

// AdapterOverrides reports whether path is a custom adapter that takes precedence over the built-in
// one of that name.
func AdapterOverrides(name, path string) bool {
	if !slices.Contains(addedAdapters, name) {
		return false
	}
	if file, err := os.Stat(path); err != nil || !file.Mode().IsRegular() {
		return false
	}
	return !isBuiltIn(name, path)
}

// MayHaveSteps reports whether a plugin could provide steps, without running it.
func MayHaveSteps(name, path string) bool { return name == StepsPlugin || !isBuiltIn(name, path) }

func isBuiltIn(name, path string) bool {
	info, err := buildinfo.ReadFile(path)
	return err == nil && info.Path == "github.com/fairlead-io/fairlead/plugins/"+name
}
