// Package addresses keeps each floating IP address on the node that runs its group.
//
// # Invariant
//
// At no moment do two nodes have the same address, for these reasons:
//
//  1. A node adds an address only after the ledger has committed its incarnation's claim on it. The
//     ledger holds one claim per address. Claims do not refer to groups, so it makes no difference
//     whether a failover or a deployment moves the address, or how far a node's replica lags.
//  2. An address always has a lifetime, which ends no later than the lease. The kernel removes
//     the address at most [floating.ExpiryDelay] later, even if the node is frozen.
//  3. A claim ends only when the address is gone (4 to 6). A release identifies the claim by its
//     ledger index, and a node claims again each time it takes an address, so a delayed release
//     cannot end a later claim.
//  4. A running node releases its own claim after it has removed the address. If the removal fails, it
//     first waits for the lifetime to end.
//  5. A proof of death ends the incarnation's claims. The guardian and a starting node remove the
//     addresses in the [floating.Journal], or wait for them to expire, before they present one.
//  6. The claims of any other incarnation that has ended are released by any node, after a wait on
//     its own clock. If the lease has expired, the node waits for the bound in (2). The lease ended
//     no later than the expiry, and no later than 1.1 times its TTL after the node saw its last
//     grant. Otherwise the node waits for the longest possible lifetime.
//
// Only (6) delays the next owner.
//
// # Limits
//
// The kernel takes a lifetime, not a deadline. A process that is frozen between checking its lease and
// the system call adds the address when it resumes. The kernel of a paused machine keeps the address
// until it resumes. In both cases the node then removes the address immediately, without announcing
// it. The address is not a fence: the lease stops the listeners.
package addresses
