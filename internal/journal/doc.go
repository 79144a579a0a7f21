// Package journal stores a cluster's receipts, outcomes and events for a long time, on every node.
//
// A record travels in the ledger entry that commits it, so a delivery and its receipt are one commit.
// It is not part of the ledger's state. Each node passes the entries that it applies to [Store.Add],
// and a background writer stores them in blocks. A block says which ledger indexes it stands for, even
// if they had no records. The journal is therefore complete exactly where those spans join.
//
// # Guarantees
//
// [Store.Add] never waits for the disk. Until a block is written, the ledger's log protects its entries:
// the ledger calls [Store.Sync] before a snapshot, and applies the later entries again after a restart.
// An installed snapshot, a damaged file, a full disk and a downgrade each leave a missing span, which
// [Store.Repair] copies from the other nodes. [Reader.Gaps] reports what remains.
//
// A proposal that is retried can be committed twice. Both copies are stored, and a [Reader] returns one.
//
// # On disk
//
//	DIR/00000001.blocks  a segment: blocks of about a day at most, in any order
//	DIR/00000001.index   its Summary and its Index; rebuilt if it is missing or damaged
//
// Both are sequences of frames; see frame.go. Only whole segments are deleted, the oldest first.
//
// # Imports
//
// The journal only stores records, and the runtime interprets them. Of the runtime, it may therefore
// use only the ledger, datadir and apitypes, besides internal/contract and internal/lib. The sdk and
// the plugins never import it.
package journal
