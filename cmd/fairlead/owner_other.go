//go:build !unix

package main

// ownedByCaller accepts any directory on this platform.
func ownedByCaller(string) error { return nil }

// giveToOwner does nothing, because files inherit their permissions from their directory.
func giveToOwner(string) error { return nil }
