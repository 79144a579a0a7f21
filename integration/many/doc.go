// Package many tests real clusters with many hosts on a busy machine. The hosts start, fail over
// and are redeployed all at the same time.
package many
