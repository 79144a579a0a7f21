package items

import (
	"hash/fnv"
	"strconv"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/runtime/internal/recordid"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// MetadataHash is a hash of the properties that survive a change of key: the item's size, and its
// name unless the name is the key. It is 0 for an item that is never compared.
func MetadataHash(item *adapterpb.Item) uint64 {
	if item.GetRecurring() {
		return 0
	}
	name := Name(item)
	if name == item.GetKey() {
		name = "" // the name would change with the key
	}
	if name == "" && item.GetSize() < 0 {
		return 0
	}
	h := fnv.New64a()
	h.Write([]byte(name + "\x00" + strconv.FormatInt(item.GetSize(), 10)))
	return h.Sum64()
}

// ContentHash is a hash of all parts of a message, or 0 if a part is not complete yet.
func ContentHash(parts []*adapterpb.Part) uint64 {
	if len(parts) == 0 {
		return 0
	}
	h := fnv.New64a()
	for _, p := range parts {
		if len(p.GetSha256()) == 0 {
			return 0
		}
		h.Write(p.GetSha256())
	}
	return h.Sum64()
}

// PathHash is a hash of a file's path, which stays the same when the file is edited or replaced. It
// is 0 for an item that has neither a path nor a file name.
func PathHash(properties map[string]string) uint64 {
	for _, last := range []string{"path", "name"} {
		if path, ok := itemcontext.Find(properties, last); ok {
			return uint64(recordid.Of(path))
		}
	}
	return 0
}
