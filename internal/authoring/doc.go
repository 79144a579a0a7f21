// Package authoring groups the tools that create, import, try and test applications and adapters.
//
// The rule for its packages: only the CLI and tests import them, so a node never depends on them.
package authoring
