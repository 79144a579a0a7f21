//go:build !unix

package main

// Permissions are not checked in advance on other systems; problems surface with the first file.

func mayWrite(string) error { return nil }

func mayRead(string) error { return nil }
