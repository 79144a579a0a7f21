// Package exchange delivers messages from receive locations to send ports without losing or
// silently duplicating them. Each item goes through these steps:
//
//	listed or offered → read → routed → Intend committed → sent to each port
//	→ Delivered committed → settled at the source → Settled committed → forgotten after a while
//
// If an earlier attempt may have arrived, the port is probed before the message is sent again.
//
// The source keeps an item until its delivery to every port is committed. The ledger keeps the
// item's delivery state, called its fate, until the source has removed the item. After a crash
// or failover, the new owner therefore finds every unfinished item at its source and the item's
// progress in the ledger.
//
// Package internal/intake decides which of a location's items run, internal/delivery takes one item
// through the steps, and internal/ports reaches the send ports. This package connects them and owns
// their goroutines. docs/architecture.md lists what each may touch.
//
// This package enforces the order of the steps. Package ownership decides which node may perform
// them: every commit is fenced by the tenure, and the exchange stops when the ledger rejects a
// commit because the tenure has ended.
//
// # Design decisions
//
//   - Items are read before the intent is committed. Routes can then use content such as mail
//     headers, and a failed read leaves no trace.
//   - The exception is a new, large message without steps whose ports are all up and can stream.
//     Streaming starts only when the read is expected to finish within 30 seconds, so that a slow
//     source does not tie up the destination's connections. If the read fails, the intent is withdrawn.
//   - Each location has its own queue for a port, because slots, lanes and rereading belong to the
//     location. Only the circuit breaker is shared. A split item retains one goroutine while its
//     parts wait, to hold its place in the steps' output.
//   - The receipt has its own commit. Staging before the intent would save one, but a crash would
//     leave temporary files that no node knows about.
//   - A final negative reply marks its port as finished, in the commit that records the reply's status.
//   - Nothing waits for the Settled commit. If it is lost, the next owner either finds the item gone
//     or settles it again.
//   - A settled fate is kept for a minute, or for as little as five seconds under heavy load, and a
//     broker must stay connected during that time. Otherwise a stale listing, or a broker that lost
//     its latest acknowledgments, would make the item look new.
//   - A new owner's first listing accounts for unstable items. Otherwise a delivered item could be
//     missing from it, lose its fate, and be delivered twice.
//   - At a shared location, a node commits a lock before each delivery. Letting the first intent win
//     would save that commit, but every node would read and process every file.
package exchange
