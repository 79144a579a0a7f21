// Package handler runs one adapter plugin process and communicates with it.
//
// This package manages the process. It runs only the file whose checksum was pinned, in a
// separate process group, with a minimal environment and no secrets in its arguments or
// environment. The process is terminated when the runtime exits, when the lease expires, when it
// stops responding, and on request. Every exit is reported with its reason. [Handler.Kill]
// returns in bounded time even if the plugin is stopped, frozen, blocked in the kernel, or has
// descendants that hold its pipes. No plugin output can crash or block the runtime. A finished
// handler leaves no process, goroutine or file behind, or else reports the process that remains
// ([ErrSurvives]).
//
// Other packages decide which messages to exchange (exchange), when to restart or give up
// (host), and when the node may act (ownership). This package never decides that a lease is
// valid; it only kills the process before the lease expires.
//
// # Starting
//
// [Scan] finds the binaries and asks each to describe itself. [Start] launches one for a host
// and returns when the process is Ready. That takes about 20 ms on an idle machine, and up to
// [StartTimeout] if the plugin does not respond, so never call Start while holding a lock or
// from a goroutine that serves raft.
//
// Every adapter is launched by hashicorp/go-plugin, through this package's runner. The adapter
// listens on a socket protected by mutual TLS. An adapter that replies with the "inherited"
// handshake serves on an inherited socket pair instead, and the runner redirects go-plugin's
// dialer to it.
//
// [Prepare] does most of this in advance: it launches a process, completes the handshake,
// verifies the description, and leaves the process unconfigured. Without an endpoint, a secret
// or a lease, the process cannot act. Start then only has to configure it, which takes 1 to 2 ms
// (BenchmarkStart). A [Pool] keeps prepared processes ready.
//
// The file is opened once, verified, and executed through the same descriptor, so on Linux,
// replacing the file after the check has no effect. No check can rule out an in-place write, so
// a binary must be writable only by its owner. If the file has changed since the scan,
// [Binary.Copy] is verified and executed instead.
//
// # Environment
//
// A plugin inherits PATH, HOME, TMPDIR, TZ, LANG, LC_ALL, SSL_CERT_FILE, SSL_CERT_DIR,
// SystemRoot, TEMP, TMP, GOMAXPROCS, GOGC and GOMEMLIMIT if the runtime has them. GOMAXPROCS
// defaults to [workers.AdapterProcs] and GOGC to 200. It also gets its log level, the handshake
// variables, and FAIRLEAD_HANDLER, which identifies its descendants. It inherits nothing else.
//
// # Termination
//
// On Linux the kernel kills the plugin when the thread that started it exits, so the runtime
// keeps that thread alive. On all systems the plugin's standard input is a pipe that the runtime
// holds open, and the SDK exits when the pipe closes.
//
// Termination escalates. First, Stop asks the process to exit. Then the process and its group
// get SIGKILL. On Linux, /proc is then scanned for descendants that have left the group, and
// they are killed until none remain. A process that still exists [KillWithin] after the first
// SIGKILL is blocked in the kernel. Kill, Stop and Err then return a [SurvivesError] with its
// PID, its state, and whether it can still have side effects, in which case the node must not
// release the group.
//
// This package cannot find a descendant that has both left the process group and removed
// FAIRLEAD_HANDLER or, on other systems, any descendant that has left the process group. The
// guardian and the service manager's control group kill those.
package handler
