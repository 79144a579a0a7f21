// Package control groups the code that both the CLI and the node use to interpret a deployment or a
// status, or to show the manual.
//
// The rule for its packages: the sdk and the plugins never import them, because they use the
// runtime's types.
package control
