//go:build !linux

package main

import (
	"io/fs"
	"os"
)

func systemOf(*os.File) (systemKind, error) { return otherSystem, nil }

func deviceNumber(fs.FileInfo) uint64 { return 0 }
