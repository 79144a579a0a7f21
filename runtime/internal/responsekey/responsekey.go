// Package responsekey names a port's response in the content store and in the history. A response is
// not an item: the ledger knows only the item whose chain it belongs to.
package responsekey

import "strings"

const prefix = "fairlead-response:"

// Of returns the key of the response with a message ID, in the chain of the item with a key.
func Of(item, message string) string { return prefix + message + ":" + item }

// Item returns the key of a response's item. ok is false if key is not that of a response.
func Item(key string) (item string, ok bool) {
	rest, ok := strings.CutPrefix(key, prefix)
	if !ok {
		return "", false
	}
	_, item, ok = strings.Cut(rest, ":")
	return item, ok
}

// Is reports whether key is that of a response, or of one of its parts.
func Is(key string) bool {
	_, ok := Item(key)
	return ok
}
