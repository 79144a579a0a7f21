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

	"github.com/fairlead-io/fairlead/sdk/bootclock"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

const (
	// terminateTime bounds the drain that SIGTERM asks for.
	terminateTime = 20 * time.Second
	// lastMessagesTime bounds the sending of the last messages to the runtime.
	lastMessagesTime = time.Second
)

// Serve runs an adapter as a hashicorp/go-plugin plugin. It is all that its main function needs:
//
//	func main() { sdk.Serve(adapter) }
//
// It returns, or exits the process, when the runtime ends the process, closes the stream or has
// died, when the lease has ended, or after a drain on SIGTERM. It exits at once with status 1
// if the adapter's declaration is invalid, or if a user starts the binary directly.
//
// It uses standard input to notice the runtime's death, and standard output for the handshake;
// an adapter must not use either. The default loggers of log and log/slog write to the node's
// log.
func Serve(a Adapter) {
	log := newLogger(os.Stderr, os.Getenv(protocol.LogLevelEnv))
	slog.SetDefault(log)
	check, described := validate, os.Getenv(protocol.DescribedEnv) != ""
	if described { // it was checked then
		check = validateNames
	}
	if err := check(a); err != nil {
		fmt.Fprintf(os.Stderr, "adapter %q is declared wrongly: %v\n", a.Name, err)
		os.Exit(1)
	}
	if os.Getenv(protocol.Cookie) != protocol.CookieValue {
		fmt.Fprintf(os.Stderr, "This is the Fairlead adapter %s %s: %s\nIt is started by `fairlead run`; "+
			"put it into one of node.adapter_dirs. `fairlead adapter describe %s` shows its properties.\n",
			a.Name, a.Version, a.Summary, a.Name)
		os.Exit(1)
	}
	tuneScheduler()
	srv := newServer(a, hooks{now: bootclock.Now, exit: os.Exit, log: log})
	srv.described = described
	watchStdin(os.Stdin, os.Exit)
	watchSignals(srv)

	if !servePlugin(srv, log) {
		os.Exit(1) // go-plugin has logged the cause
	}
	// The session may still be cleaning up.
	srv.wait(cleanupTime + lingerTime)
}

// tuneScheduler adapts Go's scheduler and garbage collector to a process that mostly waits for
// other processes. With a thread for each processor, every message would wake threads that find
// no work, and a heap of a few MiB would be collected many times a second. GOMAXPROCS and GOGC
// in the node's environment take precedence.
func tuneScheduler() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(max(1, runtime.GOMAXPROCS(0)/2))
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
		if !srv.terminate(terminateTime) {
			os.Exit(0)
		}
	}()
}

// watchStdin ends the process when standard input ends, because the runtime holds the other end
// of this pipe for as long as it lives. Standard input that is no pipe is ignored.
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
