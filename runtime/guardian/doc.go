// Package guardian supervises the runtime and certifies its death, so that failover does not
// have to wait for the lease.
//
// An unresponsive node may still be active, so the other nodes must wait for its lease to
// expire, unless a process on the same machine can certify that none of the node's processes
// remain. The guardian is that process. It starts the runtime as its child and does nothing
// else. When the runtime dies, for any reason, the guardian kills and reaps every descendant,
// notifies the other nodes, and starts a new runtime.
//
// # Guarantees
//
//   - The guardian sends the death notice only after the kernel has reported that the guardian
//     has no children left (ECHILD from wait4(2)). The guardian is a subreaper (see prctl(2)), so
//     any orphaned descendant becomes its child, regardless of process group or session. Having
//     no children therefore means having no descendants. A process that cannot be killed delays
//     both the notice and the restart.
//   - No other process can forge the notice. Each runtime has its own secret. Until that runtime
//     is dead, only the secret's SHA-256, called the certifier, leaves the guardian. The runtime
//     registers the certifier in the ledger, and the notice reveals the secret.
//   - A runtime does not outlive its guardian, because the kernel kills it (PR_SET_PDEATHSIG). The
//     kernel does not do so for binaries with file capabilities, so the runtime also kills itself
//     when its link to the guardian breaks. Package handler ties adapter processes to the
//     runtime in the same way.
//   - The guardian kills a runtime that has stopped sending heartbeats. Only time during which
//     the guardian itself was running counts toward the timeout.
//
// # Limits
//
// Processes that another program (a service manager, cron, a container engine) starts on a
// descendant's behalf are not descendants. Neither are processes that are allowed to enter other
// PID namespaces. If the guardian itself dies, no notice is sent; either the data directory's
// lock proves the death (see package datadir) or the lease expires. Data that a process handed
// to the kernel or the network before it died may still arrive.
//
// The guardian needs Linux, and /proc of its own PID namespace. On other platforms
// [Supported] is false: the runtime runs without a guardian, and only the lease protects
// against two owners.
package guardian
