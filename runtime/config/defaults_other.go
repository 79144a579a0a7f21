//go:build !windows

package config

// DefaultPaths returns the defaults of node.data_dir and listen.socket on this operating system.
func DefaultPaths() (dataDir, socket string) {
	return "/var/lib/fairlead", "/run/fairlead/fairlead.sock"
}

// systemDefaults returns the defaults that differ from the schema's, by key path.
func systemDefaults() map[string]any { return nil }
