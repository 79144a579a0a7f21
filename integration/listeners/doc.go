// Package listeners tests http and as2 locations on real nodes, with curl, nginx and independent AS2
// programs on the other side.
package listeners
