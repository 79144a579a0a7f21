// Package tracking stores the recent history of each message on a node: when it was
// received, to which ports it was routed, what was sent, which errors occurred, and when it
// was settled; and, for locations with that option, copies of its content.
//
// Resource usage is bounded: [Config.MaxBytes] limits disk space, [Config.MaxAge] limits the age
// of entries, and memory usage is a few MiB. Tracking never delays a message: [Store.Note]
// neither blocks nor fails, and dropped steps are counted.
//
// # Guarantees
//
// The history is for operators. The ledger is the source of truth for delivery, and only
// their resend commands consult the history. Steps are therefore synced in the background. A crash
// loses at most the last [flushInterval], and a power failure also the last [syncInterval]. Damage
// costs only the steps that it hits. [Store.Coverage] reports each of these losses as a gap.
//
// If a message's group changes owners, its steps are spread over several nodes. Each node stores
// its own, and [Merge] combines the results from several nodes. [Store.ReadBatch] and
// [Store.AppendBatch] replicate the steps, but not the content, to a store on another node.
//
// # On disk
//
//	DIR/00000001.steps    segments: steps in the order in which they were noted
//	DIR/00000001.v4.text  the searchable text of a closed segment
//	DIR/00000002.steps
//	DIR/coverage.json     what was removed or lost; see [Coverage]
//	DIR/content/…         one file for each copied part
//
// Steps are appended to the newest segment. When a segment is full, it is closed with two sorted
// index tables, by message and by location, so that queries read little. A Bloom filter for each
// segment stays in memory. The oldest segment is deleted when space is needed or when its newest
// step has expired. Steps are only appended at one end and deleted at the other, so plain files
// suffice and no database is needed. Only [Store.Erase] rewrites a segment.
package tracking
