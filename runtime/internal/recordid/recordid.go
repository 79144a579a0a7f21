// Package recordid identifies the file, row or key that a message is a version of. The ledger and the
// history store these IDs, so neither the hash nor the text form can change.
package recordid

import (
	"hash/fnv"
	"strconv"
)

const base = 36

// ID is a hash of a record's name. It is 0 for a message without a record.
type ID uint64

// Of returns the ID of the record that a source has named. name may be empty.
func Of(name string) ID {
	if name == "" {
		return 0
	}
	h := fnv.New64a()
	h.Write([]byte(name))
	return ID(h.Sum64())
}

// String returns the text form, which is empty for 0.
func (id ID) String() string {
	if id == 0 {
		return ""
	}
	return strconv.FormatUint(uint64(id), base)
}

// Parse reverses String. It returns 0 for any other text.
func Parse(text string) ID {
	id, err := strconv.ParseUint(text, base, 64)
	if err != nil {
		return 0
	}
	return ID(id)
}
