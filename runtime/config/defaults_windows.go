package config

import (
	"cmp"
	"os"
	"path/filepath"
)

// DefaultPaths returns the defaults of node.data_dir and listen.socket on this operating system.
func DefaultPaths() (dataDir, socket string) {
	dataDir = filepath.Join(cmp.Or(os.Getenv("ProgramData"), `C:\ProgramData`), "fairlead")
	return dataDir, filepath.Join(dataDir, "fairlead.sock")
}

// systemDefaults returns the defaults that differ from the schema's, by key path. The schema's paths
// would be below the root of a drive, where every user can create directories.
func systemDefaults() map[string]any {
	dataDir, socket := DefaultPaths()
	adapters := []any{}
	if program, err := os.Executable(); err == nil {
		adapters = append(adapters, filepath.Join(filepath.Dir(program), "adapters"))
	}
	return map[string]any{"node.data_dir": dataDir, "node.adapter_dirs": adapters, "listen.socket": socket}
}
