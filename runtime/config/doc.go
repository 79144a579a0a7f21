// Package config loads and validates node files and deployment files. Returned values are
// complete and valid, no part of a file is silently ignored, and all mistakes are reported
// together, each with its position, the problem and a remedy.
//
// The extension selects YAML, TOML or JSON. A file is parsed once, into a tree that records
// positions. koanf merges the layers (defaults, file, environment, flags, overrides). The result
// is validated against the JSON Schema generated from the Go types, and then against rules that
// a schema cannot express.
//
// Values of secrets never appear in a finding or an error.
//
// The package does not open certificates, connect to servers or query the running
// cluster. The caller passes adapters, nodes and secrets as [Facts].
package config
