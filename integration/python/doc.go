// Package python tests adapters that are not written in Go: the sdk/python example, packaged as
// a single executable, and a Ruby adapter written from docs/protocol.md alone.
//
// Run `make` to build the node, and `make servers` to install gRPC for both languages.
package python
