package sdk

import (
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"syscall"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/workers"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

const (
	// terminateTimeout limits the drain triggered by SIGTERM.
	terminateTimeout = 20 * time.Second
	// gracefulStopTimeout limits the time spent sending the last messages to the runtime.
	gracefulStopTimeout = time.Second
)

// Serve runs an adapter as a hashicorp/go-plugin plugin. It is the only call that main needs:
//
//	func main() { sdk.Serve(adapter) }
//
// Serve returns, or exits the process, when the runtime stops the plugin, closes the stream or
// dies; when the lease expires; or after draining on SIGTERM. It exits immediately with status 1
// if the Adapter is invalid or a user runs the binary directly.
//
// Adapters must not use standard input, which Serve watches to detect that the runtime died, or
// standard output, which carries the handshake. The default log and log/slog loggers write to
// the node's log.
func Serve(a Adapter) {
	log := newLogger(os.Stderr, os.Getenv(protocol.LogLevelEnv))
	slog.SetDefault(log)
	check := validate
	described := os.Getenv(protocol.DescribedEnv) != ""
	if described { // the schemas were validated when the runtime first described this binary
		check = validateNames
	}
	if err := check(a); err != nil {
		fmt.Fprintf(os.Stderr, "invalid declaration of adapter %q: %v\n", a.Name, err)
		os.Exit(1)
	}
	if os.Getenv(protocol.Cookie) != protocol.CookieValue {
		fmt.Fprintf(os.Stderr, "This is the Fairlead adapter %s %s: %s\n"+
			"Do not run it directly. Install it in one of the node.adapter_dirs, and `fairlead run` will start it.\n"+
			"To see its properties, run `fairlead adapter describe %s`.\n",
			a.Name, a.Version, a.Summary, a.Name)
		os.Exit(1)
	}
	tuneScheduler()
	srv := newServer(a, hooks{now: bootclock.Now, exit: os.Exit, log: log, started: fenceProcess})
	srv.described = described
	watchStdin(os.Stdin, os.Exit)
	watchSignals(srv)

	if !servePlugin(srv, log) {
		os.Exit(1) // go-plugin has logged the cause
	}
	// The session may still be cleaning up.
	srv.wait(cleanupTimeout + outboxFlushTimeout)
}

// tuneScheduler tunes Go's scheduler and garbage collector for a process that mostly waits on
// other processes. With one thread per CPU, every message would wake idle threads, and a heap of
// a few MiB would be collected many times per second. GOMAXPROCS and GOGC in the node's
// environment take precedence.
func tuneScheduler() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(workers.AdapterProcs(runtime.GOMAXPROCS(0)))
	}
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(200)
	}
}

// watchSignals drains on SIGTERM. It ignores SIGINT, which a shared terminal also sends to the
// runtime.
func watchSignals(srv *server) {
	signal.Ignore(os.Interrupt)
	ch := make(chan os.Signal, 1)
	signal.Notify(ch, syscall.SIGTERM)
	go func() {
		<-ch
		if !srv.terminate(terminateTimeout) {
			os.Exit(0)
		}
	}()
}

// watchStdin exits the process at EOF on standard input. The runtime holds the other end of the
// pipe open for as long as it runs. If standard input is not a pipe, watchStdin does nothing.
func watchStdin(stdin *os.File, exit func(int)) {
	st, err := stdin.Stat()
	if err != nil || st.Mode()&(os.ModeNamedPipe|os.ModeSocket) == 0 {
		return
	}
	go func() {
		_, _ = io.Copy(io.Discard, stdin)
		exit(protocol.ExitOrphaned)
	}()
}

// newLogger returns a logger that writes one JSON object per line, which is the format that the
// runtime reads.
func newLogger(w io.Writer, level string) *slog.Logger {
	var min slog.Level
	if err := min.UnmarshalText([]byte(level)); err != nil {
		min = slog.LevelInfo
	}
	return slog.New(slog.NewJSONHandler(w, &slog.HandlerOptions{Level: min}))
}
