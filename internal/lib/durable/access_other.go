//go:build !unix

package durable

import (
	"io/fs"
	"os"
)

// copyAccess does nothing: a file inherits the access rights of its directory.
func copyAccess(*os.File, fs.FileInfo) error { return nil }
