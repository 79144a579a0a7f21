package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/contract/builtin"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

const (
	modulePath = "github.com/fairlead-io/fairlead"
	// installTimeout allows for a first build on a slow machine.
	installTimeout = 30 * time.Minute
)

// installPackages are the programs that belong in the adapter directory, relative to the module.
var installPackages = []string{"plugins/...", "cmd/fairlead-queue-server", "cmd/fairlead-demo"}

// moduleVersion returns the published version that this binary was built from by `go install`. It
// returns "" for a binary that was built in a checkout.
func moduleVersion() string {
	if info, ok := debug.ReadBuildInfo(); ok && info.Main.Sum != "" {
		return info.Main.Version
	}
	return ""
}

// installHint returns the command that installs the adapters for this binary.
func installHint() string {
	if moduleVersion() == "" {
		return "fairlead adapter install --source PATH_TO_CHECKOUT"
	}
	return "fairlead adapter install"
}

func newAdapterInstallCommand(c *cli) *cobra.Command {
	var source, dir string
	cmd := &cobra.Command{
		Use:   "install",
		Short: "Build and install the standard adapters with Go",
		Long: `'go install' installs only the fairlead binary. This command builds the standard adapters, the queue
server and the demo of the same version, and puts them where nodes look by default. It needs Go in
$PATH. Packages and release archives already include these programs.

If this binary was built in a checkout, specify that checkout with --source.`,
		Example: "  fairlead adapter install\n  fairlead adapter install --source ~/src/fairlead",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if source == "" && moduleVersion() == "" {
				return &usageError{errors.New("this binary was not built from a published version: specify its checkout with --source")}
			}
			next := "Restart any running node to load them."
			if dir == "" {
				dir = filepath.Join(filepath.Dir(c.env.executable), "adapters")
			} else {
				next = "Add the directory to node.adapter_dirs and restart the node."
			}
			ctx, cancel := c.withTimeout(cmd, installTimeout)
			defer cancel()
			names, err := installAdapters(ctx, c.env.goInstall, source, dir)
			if err != nil {
				return err
			}
			return c.print(names, func(p *page) {
				p.linef(good, "Installed %s in %s", plural(len(names), "program"), dir)
				p.linef(plain, "%s", next)
			})
		},
	}
	cmd.Flags().StringVar(&source, "source", "", "Fairlead checkout to build from (default: the published version of this binary)")
	cmd.Flags().StringVar(&dir, "dir", "", "directory to install to (default: adapters next to this binary)")
	must(cmd.MarkFlagDirname("source"))
	must(cmd.MarkFlagDirname("dir"))
	return cmd
}

// installer runs `go install args...` in the directory source, with GOBIN set to bin.
type installer func(ctx context.Context, source, bin string, args []string) error

// installAdapters builds the programs into dir and returns their file names. Go names a binary after
// its directory, so they are built in a temporary directory and then renamed.
func installAdapters(ctx context.Context, install installer, source, dir string) (names []string, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, fmt.Errorf("%w; choose another directory with --dir", err)
	}
	staging, err := os.MkdirTemp(dir, ".install-")
	if err != nil {
		return nil, fmt.Errorf("%w; choose another directory with --dir", err)
	}
	defer func() { _ = os.RemoveAll(staging) }()
	args := []string{"-trimpath", "-buildvcs=false", "-tags=grpcnotrace", "-ldflags=-s -w -X main.version=" + buildVersion().Version}
	for _, pkg := range installPackages {
		if source == "" {
			pkg += "@" + moduleVersion()
		}
		args = append(args, modulePath+"/"+pkg)
	}
	if err := install(ctx, source, staging, args); err != nil {
		return nil, fmt.Errorf("build the adapters: %w", err)
	}
	built, err := os.ReadDir(staging)
	if err != nil {
		return nil, err
	}
	for _, entry := range built {
		from, name := filepath.Join(staging, entry.Name()), entry.Name()
		if !strings.HasPrefix(name, "fairlead-") {
			name = handler.Prefix + name
		}
		if builtin.AdapterOverrides(strings.TrimSuffix(entry.Name(), ".exe"), filepath.Join(dir, name)) {
			continue
		}
		// Nodes warn about adapters that the group can write to, as a umask of 002 would allow.
		if err := errors.Join(os.Chmod(from, 0o755), os.Rename(from, filepath.Join(dir, name))); err != nil {
			return nil, err
		}
		names = append(names, name)
	}
	return names, nil
}

func goInstall(ctx context.Context, source, bin string, args []string) error {
	cmd := exec.CommandContext(ctx, "go", append([]string{"install"}, args...)...)
	cmd.Dir, cmd.Env = source, append(os.Environ(), "GOBIN="+bin, "CGO_ENABLED=0")
	cmd.WaitDelay = 5 * time.Second // compiler processes can keep the pipe open after a cancellation
	if out, err := cmd.CombinedOutput(); err != nil {
		return errors.Join(fmt.Errorf("go install: %w", err), errors.New(strings.TrimSpace(string(out))))
	}
	return nil
}
