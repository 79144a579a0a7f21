package handler

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"slices"
	"strings"

	"github.com/hashicorp/go-plugin"

	"github.com/fairlead-io/fairlead/internal/plugincert"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// inheritedEnv lists the variables of the runtime's environment that adapters get: the
// places of programs, home and certificates, the formats of times and texts, and the limits
// for Go programs.
var inheritedEnv = []string{
	"PATH", "HOME", "TMPDIR", "TZ", "LANG", "LC_ALL", "SSL_CERT_FILE", "SSL_CERT_DIR", "GOMAXPROCS", "GOGC", "GOMEMLIMIT",
	"SystemRoot", "TEMP", "TMP", // Windows; Winsock does not start without SystemRoot
}

func reducedEnv() []string {
	var env []string
	for _, k := range inheritedEnv {
		if v, ok := os.LookupEnv(k); ok {
			env = append(env, k+"="+v)
		}
	}
	// An adapter mostly waits for other systems, and is one of many processes. The SDK sets
	// the same limits if the runtime has not, but changing them after the start costs more.
	if os.Getenv("GOMAXPROCS") == "" {
		env = append(env, fmt.Sprintf("GOMAXPROCS=%d", max(1, runtime.GOMAXPROCS(0)/2)))
	}
	if os.Getenv("GOGC") == "" {
		env = append(env, "GOGC=200")
	}
	return env
}

// environment returns the complete environment of the process: the inherited variables, the
// mark for descendants, and fromPlugin, the variables that go-plugin sets.
func (i *instance) environment(fromPlugin []string, certificate string) []string {
	// The first of two values for one variable counts.
	env := append(append(slices.Clone(i.spec.env), reducedEnv()...),
		protocol.LogLevelEnv+"="+logLevel(i.spec.log),
		markEnv+"="+i.dir.path,
		plugincert.ClientEnv+"="+certificate,
		plugincert.AnnounceEnv+"=1",
		// go-plugin lists the versions in random order, and its subdirectory leaves less room for a
		// socket's name than existing adapters may need.
		protocol.VersionsEnv+"="+protocol.Offered(),
		plugin.EnvUnixSocketDir+"="+i.dir.path)
	if i.spec.described {
		env = append(env, protocol.DescribedEnv+"=1")
	}
	for _, v := range fromPlugin {
		if name, _, _ := strings.Cut(v, "="); name != protocol.VersionsEnv && name != plugin.EnvUnixSocketDir {
			env = append(env, v)
		}
	}
	return env
}

// logLevel returns the lowest level that log accepts, so that the adapter logs nothing in
// vain.
func logLevel(log *slog.Logger) string {
	for _, l := range []slog.Level{slog.LevelDebug, slog.LevelInfo, slog.LevelWarn} {
		if log.Enabled(context.Background(), l) {
			return l.String()
		}
	}
	return slog.LevelError.String()
}
