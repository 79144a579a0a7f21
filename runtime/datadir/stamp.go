package datadir

import (
	"encoding/json"
	"os"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/durable"
)

// A node cannot tell from the ledger itself that it was replaced by an older copy. It therefore
// keeps a stamp next to the ledger: a file that contains its own inode identity and is regularly
// replaced. Copying preserves the content but not the identity. A block-level snapshot preserves
// both, so it is not detected.

const stampName = "last-used"

// Copy describes a ledger directory that was copied into place. It may be outdated.
type Copy struct {
	// LastUsed is when a node last ran on the original before it was copied, to within stampEvery.
	LastUsed time.Time `json:"last_used"`
	// Found is when this node first started on the copy.
	Found time.Time `json:"found"`
}

type stamp struct {
	File string    `json:"file"`
	At   time.Time `json:"at"`
	// Copy keeps an earlier finding across restarts.
	Copy *Copy `json:"copy,omitempty"`
}

// findCopy returns nil unless the stamp shows that its directory is a copy. The stamp is not synced
// to disk, so a damaged one proves nothing.
func findCopy(path string, now time.Time) *Copy {
	var s stamp
	if data, err := os.ReadFile(path); err != nil || json.Unmarshal(data, &s) != nil {
		return nil
	}
	if id := fileIdentity(path); id != "" && s.File != "" && id != s.File {
		return &Copy{LastUsed: s.At, Found: now.UTC()}
	}
	return s.Copy
}

func writeStamp(path string, now time.Time, found *Copy) error {
	return durable.ReplaceUnsynced(path, func(f *os.File) error {
		return json.NewEncoder(f).Encode(stamp{File: fileIdentity(f.Name()), At: now.UTC(), Copy: found})
	})
}
