// Package acl keeps other users out of a node's files on Windows, which ignores modes such as 0600.
// On other systems it does nothing.
package acl
