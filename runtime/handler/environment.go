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

	"github.com/fairlead-io/fairlead/internal/contract/plugincert"
	"github.com/fairlead-io/fairlead/internal/lib/workers"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

// inheritedEnv lists the environment variables that adapters inherit from the runtime: paths,
// time zone and locale, and Go runtime limits.
var inheritedEnv = []string{
	"PATH", "HOME", "TMPDIR", "TZ", "LANG", "LC_ALL", "SSL_CERT_FILE", "SSL_CERT_DIR", "GOMAXPROCS", "GOGC", "GOMEMLIMIT",
}

// InheritedEnv returns the variables that the node passes on to programs. Others may hold secrets.
func InheritedEnv() []string {
	env := []string{} // to os/exec, nil means all variables
	for _, k := range slices.Concat(inheritedEnv, systemEnv) {
		if v, ok := os.LookupEnv(k); ok {
			env = append(env, k+"="+v)
		}
	}
	return env
}

func reducedEnv() []string {
	env := InheritedEnv()
	// An adapter mostly waits on other systems and is one of many processes. The SDK would set
	// the same limits itself, but changing them after startup is more expensive.
	if os.Getenv("GOMAXPROCS") == "" {
		env = append(env, fmt.Sprintf("GOMAXPROCS=%d", workers.AdapterProcs(runtime.GOMAXPROCS(0))))
	}
	if os.Getenv("GOGC") == "" {
		env = append(env, "GOGC=200")
	}
	return env
}

// environment returns the complete environment of the process: the inherited variables, the
// mark for descendants, and fromPlugin, the variables that go-plugin sets.
func (i *instance) environment(fromPlugin []string, certificate string) []string {
	// If a variable appears twice, the first value wins.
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
	return withoutDuplicates(env)
}

// withoutDuplicates keeps the first value of each variable. Windows sorts the environment, so the
// order alone would not decide.
func withoutDuplicates(env []string) []string {
	seen := map[string]bool{}
	return slices.DeleteFunc(env, func(v string) bool {
		name, _, _ := strings.Cut(v, "=")
		duplicate := seen[name]
		seen[name] = true
		return duplicate
	})
}

// logLevel returns the lowest level enabled in log, so that the adapter does not emit records
// that would be discarded.
func logLevel(log *slog.Logger) string {
	for _, l := range []slog.Level{slog.LevelDebug, slog.LevelInfo, slog.LevelWarn} {
		if log.Enabled(context.Background(), l) {
			return l.String()
		}
	}
	return slog.LevelError.String()
}
