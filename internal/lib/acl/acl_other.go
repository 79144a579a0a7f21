//go:build !windows

package acl

// Restrict does nothing: the file's mode applies.
func Restrict(string) error { return nil }

// CheckOwner accepts any owner.
func CheckOwner(string) error { return nil }
