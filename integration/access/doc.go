// Package access tests, on real processes, that a cluster built as documented is closed: its ports
// require credentials, its output contains no secrets, and its witness cannot decrypt them.
package access
