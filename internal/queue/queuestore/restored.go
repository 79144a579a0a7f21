package queuestore

import (
	"maps"
	"strconv"

	"github.com/nats-io/nats.go/jetstream"
)

// restoredKey is the stream metadata key for the last sequence number that came from a backup.
const restoredKey = "fairlead.restored"

// MarkRestored records that a stream's messages up to a sequence number come from a backup.
func MarkRestored(cfg *jetstream.StreamConfig, last uint64) {
	metadata := map[string]string{}
	maps.Copy(metadata, cfg.Metadata)
	metadata[restoredKey] = strconv.FormatUint(last, 10)
	cfg.Metadata = metadata
}

// LastRestored returns the sequence number from MarkRestored, or 0.
func LastRestored(cfg jetstream.StreamConfig) uint64 {
	last, _ := strconv.ParseUint(cfg.Metadata[restoredKey], 10, 64)
	return last
}
