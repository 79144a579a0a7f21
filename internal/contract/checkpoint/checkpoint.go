// Package checkpoint distinguishes the two uses of a receive location's checkpoint. A position decides
// which items are delivered. A cache only saves the next owner work, so losing it is harmless.
package checkpoint

import "bytes"

// CachePrefix starts the data of a checkpoint that is a cache. It must not change.
const CachePrefix = "\x00cache\x00"

// IsCache reports whether a checkpoint's data is a cache.
func IsCache(data []byte) bool { return bytes.HasPrefix(data, []byte(CachePrefix)) }
