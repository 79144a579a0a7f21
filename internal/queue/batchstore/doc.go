// Package batchstore keeps the batches of a send port on the embedded queue servers.
//
// The invariant: a delivery is a member of at most one batch, and once Add has returned nil, of
// exactly one. A batch is readable only after it is closed, never changes after that, and stays
// stored until Remove.
//
// Each store is a log in its own stream, and its state is the result of replaying that log:
//
//   - One entry commits a member's ID, content and batch together, so there is no state in between.
//   - A writer first appends an owner entry, which the servers check on every later write. That
//     fences earlier writers and their writes in flight. It then replays the log up to that entry.
//   - After a write with an unknown outcome, the writer fences itself in the same way. So it always
//     decides from the complete log, and recognizes a repeated delivery ID.
//   - Remove logs the members' IDs before it deletes their content. When old IDs expire, the log
//     keeps the latest of their times, so that Find never reports a forgotten member as absent.
package batchstore
