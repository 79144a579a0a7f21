// Package historypages carries the answer to a history query from one node to another. The answer
// travels in pages that are limited by bytes, so neither the size of the records nor a slow link
// changes what the caller gets.
//
// Nodes up to version 0.7.0 know only Peer.History, which has a single reply. The package can ask
// such a node, and answer it.
package historypages
