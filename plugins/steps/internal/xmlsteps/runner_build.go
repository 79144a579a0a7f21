package xmlsteps

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/fairlead-io/fairlead"
	"github.com/fairlead-io/fairlead/internal/lib/rmtree"
	"github.com/fairlead-io/fairlead/internal/steps/xmlengine"
	"github.com/fairlead-io/fairlead/plugins/steps/internal/program"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

const (
	// runnerSource is also the source of the biztalk-map command, which older deployments run.
	runnerSource  = "configs/recipes/biztalk-map/BizTalkMap.cs"
	runnerProgram = "fairlead-xslt.exe"
)

// The runner is built once per process and kept in memory, where no other program can replace it.
var (
	buildLock  = make(program.Slots, 1)
	builtImage []byte
)

func runnerImage(ctx context.Context) (image []byte, err error) {
	err = buildLock.Do(ctx, context.DeadlineExceeded, func() (err error) {
		if builtImage == nil {
			builtImage, err = buildRunner(ctx)
		}
		image = builtImage
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("build the .NET runner: %w", err)
	}
	return image, nil
}

func buildRunner(ctx context.Context) ([]byte, error) {
	source, err := fairlead.Recipes.ReadFile(runnerSource)
	if err != nil {
		return nil, err
	}
	dir, _, err := privateFile("Runner.cs", source)
	if err != nil {
		return nil, err
	}
	defer func() { _ = rmtree.Remove(dir) }()
	var diagnostics program.Tail
	args := []string{xmlengine.Compiler(), "-nologo", "-langversion:5", "-optimize", "-out:" + runnerProgram, "Runner.cs"}
	exit, err := run(ctx, dir, args, program.Options{In: strings.NewReader(""), Out: &diagnostics, Err: &diagnostics})
	if err != nil {
		return nil, err
	}
	if !exit.Success() {
		return nil, diagnostics.Explain(fmt.Sprintf("%s failed (%v)", args[0], exit))
	}
	return os.ReadFile(filepath.Join(dir, runnerProgram))
}

// privateFile writes a file into a new directory, which the node removes even if the plugin is killed.
func privateFile(name string, content []byte) (dir, path string, err error) {
	if dir, err = os.MkdirTemp(os.Getenv(protocol.HandlerDirEnv), "xslt-"); err != nil {
		return "", "", err
	}
	path = filepath.Join(dir, name)
	if err := os.WriteFile(path, content, 0o600); err != nil {
		return "", "", errors.Join(err, rmtree.Remove(dir))
	}
	return dir, path, nil
}
