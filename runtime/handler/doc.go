// Package handler runs one adapter plugin process and communicates with it.
//
// The package is responsible for the process. It starts only the file whose checksum was
// pinned, with a reduced environment, without secrets in arguments or environment, and in a
// separate process group. The process ends when the runtime ends, when the lease ends, when
// it stops answering, and on request, and every end is reported with its reason.
// [Handler.Kill] is bounded in time whatever state the plugin is in: stopped, frozen,
// blocked in the kernel, or with descendants that hold its pipes. No plugin output can crash
// or block the runtime. A finished handler leaves no process, goroutine or file behind, or
// names the process that remains ([ErrSurvives]).
//
// Other packages decide which messages to exchange (exchange), when to restart or give up
// (host), and when the node may act (ownership). This package never decides that a lease is
// valid; it only ends the process before the lease ends.
//
// # Starting
//
// [Scan] finds the binaries and has each describe itself. [Start] launches one for a host
// and returns when the process is Ready. That takes some 20 ms on an idle machine, and up to
// [StartTimeout] if the plugin is silent: never call Start from a goroutine that serves
// raft, or while holding a lock.
//
// Every adapter is launched by hashicorp/go-plugin, through this package's runner. The adapter
// listens on a socket that mutual TLS protects. One that answers with the "inherited" handshake
// serves on an inherited socket pair instead, to which the runner redirects go-plugin's dialer.
//
// [Prepare] does most of this in advance: it launches a process, shakes hands, verifies the
// description, and leaves the process unconfigured. Without an endpoint, a secret or a
// lease, the process cannot act. Start then only configures the prepared process, which
// takes 1 to 2 ms (BenchmarkStart). A [Pool] keeps prepared processes.
//
// The file is opened once, verified, and executed through the same descriptor, so on Linux a
// file that replaces it after the check is not run. No check can exclude a write into the
// same file: only the owner may have write permission on a binary.
//
// # Environment
//
// A plugin gets PATH, HOME, TMPDIR, TZ, LANG, LC_ALL, SSL_CERT_FILE, SSL_CERT_DIR,
// SystemRoot, TEMP, TMP, GOMAXPROCS, GOGC and GOMEMLIMIT if the runtime has them (otherwise half
// the processors and a GOGC of 200), its log level, the variables of the handshake, and
// FAIRLEAD_HANDLER, which identifies its descendants. Nothing else.
//
// # End of a process
//
// On Linux the kernel kills the plugin when the thread that started it ends, so the runtime
// keeps that thread. On every system the plugin's standard input is a pipe that the runtime
// holds open: the SDK exits when the pipe closes.
//
// A process is ended in steps. Stop requests the end. Then the process and its group get
// SIGKILL. Descendants that have left the group are searched in /proc (Linux) and killed,
// until none is found. A process that still exists [KillWithin] after the first SIGKILL is
// blocked in the kernel: Kill, Stop and Err then return a [SurvivesError] with its PID and
// state, and whether the process may still change something, so that the node keeps the
// group from others. This package cannot find a descendant that
// has left the group and removed FAIRLEAD_HANDLER, nor, on other systems, any that has left
// the group; the guardian and the service manager's control group end those.
package handler
