// Package contract groups the formats and rules on which the node and its adapters must agree.
//
// The rule for its packages: they import only each other and internal/lib, because the sdk builds
// on them.
package contract
