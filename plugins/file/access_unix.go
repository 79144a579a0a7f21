//go:build unix

package main

import "golang.org/x/sys/unix"

// mayWrite checks for permission to create and delete files in dir.
func mayWrite(dir string) error { return unix.Access(dir, unix.W_OK|unix.X_OK) }

func mayRead(path string) error { return unix.Access(path, unix.R_OK) }
