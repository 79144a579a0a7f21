package main

import (
	"strings"

	"github.com/fairlead-io/fairlead/sdk/files"
)

// join joins an absolute directory and a name. Absolute paths protect names that start with a
// dash or a space, and make commands independent of the connection's current directory.
func join(dir, name string) string {
	if strings.HasSuffix(dir, "/") {
		return dir + name
	}
	return dir + "/" + name
}

// printable encodes text as valid UTF-8, keeping different names different. The encoding must
// never change, because the ledger identifies delivered files by keys that use it.
func printable(text string) string { return files.Quoted(text) }
