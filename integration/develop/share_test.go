//go:build unix

package develop

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/pythonenv"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
)

const commitAll = "git init -q && git add -A && git -c user.name=test -c user.email=test@example.com commit -qm initial"

func (p project) shell(script string, env ...string) *exec.Cmd {
	cmd := exec.CommandContext(p.Context(), "sh", "-ec", script)
	cmd.Dir = p.dir
	cmd.Env = append(os.Environ(), "PATH="+filepath.Dir(p.binary)+":"+os.Getenv("PATH"))
	cmd.Env = append(cmd.Env, env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = time.Minute
	return cmd
}

func (p project) sh(script string, env ...string) {
	p.Helper()
	if out, err := p.shell(script, env...).CombinedOutput(); err != nil {
		p.Fatalf("%s: %v\n%s", script, err, out)
	}
}

func TestClonedProjectWorksByItsReadme(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: builds projects")
	}
	for _, language := range []string{"go", "python"} {
		t.Run(language, func(t *testing.T) {
			python := "PYTHON="
			if language == "python" {
				python += pythonenv.Interpreter(t)
			}
			p := newProject(t)
			root, err := filepath.Abs("../..")
			p.must(err)
			p.sh(`mkdir -p author/fairlead; cd author/fairlead; tar -C "$ROOT" -c go.mod go.sum sdk internal | tar -x; `+commitAll, "ROOT="+root)
			if !strings.HasSuffix(product.Version, "-dev") {
				p.sh("git -C author/fairlead tag v" + product.Version)
			}
			p.sh("git clone -q --bare author/fairlead sdk.git")
			p.run("adapter create erp --kind sink --dir author/erp --sdk author/fairlead --language "+language, 0, "Created")
			p.sh("cd author/erp; " + commitAll)
			p.sh("git clone -q author/erp clone; rm -rf author")
			url := "SDK_URL=file://" + filepath.Join(p.dir, "sdk.git")
			p.dir = filepath.Join(p.dir, "clone")
			p.sh(`! git grep -F -e "$ROOT/" -e /author/`, "ROOT="+root)

			before, _, _ := strings.Cut(p.read("README.md"), "    make run")
			for _, command := range regexp.MustCompile(`(?m)^    .+`).FindAllString(before, -1) {
				p.sh(command, url, python)
			}
			p.run("validate app.yaml", 0, "app.yaml")
			p.run("validate app.yaml --adapters adapters", 0, "app.yaml")
			p.run("validate", 0, "skipping case.yaml")
			elsewhere := p
			elsewhere.dir = filepath.Dir(p.dir)
			elsewhere.run("validate clone", 0, "app.yaml")
			elsewhere.run("validate clone/app.yaml", 0, "app.yaml")
			elsewhere.write("app.yaml", p.read("app.yaml"))
			elsewhere.run("validate app.yaml", 2, "searched for adapters in /")
			node := p.shell("exec make run >dev.log 2>&1", python, "DEV_FLAGS=--listen "+adaptertest.FreeAddress(t))
			p.must(node.Start())
			t.Cleanup(func() { node.Wait() })
			p.await("dev.log", "http://127.0.0.1:")
			p.write("in/order.txt", "10 pencils")
			await.Success(t, await.Limit, func() error { return p.shell("grep -q pencils out/*").Run() })
			p.run("status", 0, "dev")
		})
	}
}
