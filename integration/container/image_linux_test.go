package container

import (
	"context"
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

// podmanConfig also works with cgroups v1, without systemd, and under low resource limits.
const podmanConfig = `
[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "none"
image_default_format = "v2s2"
`

// engine is Podman or Docker.
type engine struct{ program, config string }

func findEngine(t *testing.T) engine {
	if testing.Short() || os.Getuid() != 0 {
		t.Skip("needs root and a container engine")
	}
	config := filepath.Join(t.TempDir(), "containers.conf")
	must(t, os.WriteFile(config, []byte(podmanConfig), 0o600))
	for _, program := range []string{"podman", "docker"} {
		e := engine{program, config}
		if _, err := e.try("info"); err == nil {
			return e
		}
	}
	t.Skip("needs a container engine: run integration/servers/install podman")
	return engine{}
}

// try returns the command's standard output, or an error with all of its output.
func (e engine) try(args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Minute) // cleanups outlive the test's context
	defer cancel()
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, e.program, args...)
	cmd.Env = append(os.Environ(), "CONTAINERS_CONF="+e.config, "BUILDAH_FORMAT=docker")
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%v: %w: %s%s", cmd, err, out, &stderr)
	}
	return string(out), nil
}

func (e engine) do(t *testing.T, args ...string) string {
	t.Helper()
	out, err := e.try(args...)
	must(t, err)
	return out
}

// baseImage stands in for both base images, so that the test needs no registry. Later runs reuse it.
func (e engine) baseImage(t *testing.T) string {
	const name = "localhost/fairlead-test-base:12"
	if _, err := e.try("image", "inspect", name); err == nil {
		return name
	}
	root, archive := t.TempDir(), filepath.Join(t.TempDir(), "base.tar")
	must(t, os.Chmod(root, 0o755))
	run(t, "debootstrap", "--variant=minbase", "--include=make,ca-certificates", "bookworm", root)
	run(t, "tar", "-C", root, "--exclude=*.deb", "-cf", archive, ".")
	e.do(t, "import", archive, name)
	return name
}

// build builds the Containerfile from the programs in bin, and returns the image's name.
func (e engine) build(t *testing.T, options ...string) string {
	base, source, root := e.baseImage(t), t.TempDir(), testcluster.Root(t)
	must(t, os.WriteFile(source+"/Makefile", []byte("all:\n"), 0o600))
	run(t, "install", "-D", "-t", source+"/packaging", root+"/packaging/node-container.yaml")
	run(t, "install", "-D", "-t", source+"/bin", root+"/bin/fairlead")
	for _, program := range []string{"demo", "adapter-file", "adapter-ftp", "adapter-pop3", "adapter-queue", "adapter-steps"} {
		run(t, "install", "-D", "-t", source+"/bin/adapters", root+"/bin/adapters/fairlead-"+program)
	}
	image := "localhost/fairlead-test:" + rand.Text()
	e.do(t, slices.Concat([]string{
		"build", "--network=host", "-f", root + "/packaging/Containerfile", "-t", image,
		"--build-arg=GO_IMAGE=" + base, "--build-arg=DEBIAN_IMAGE=" + base,
	}, options, []string{source})...)
	t.Cleanup(func() { _, _ = e.try("rmi", image) })
	return image
}

// folders returns a directory for /edi, with a deployment that applies steps.
func folders(t *testing.T, steps string) string {
	dir := t.TempDir()
	run(t, "install", "-d", "-m", "777", dir, dir+"/in", dir+"/out")
	app := strings.NewReplacer(" /", " /edi/", "to: [out]", "to: [out], steps: ["+steps+"]").Replace(deployment)
	must(t, testcluster.PutFile(dir+"/app.yaml", []byte(app), 0o644))
	return dir
}

// deliver starts a node, and passes one file through it. It returns the container and the result.
func (e engine) deliver(t *testing.T, image, dir, options string) (id, result string) {
	id = strings.TrimSpace(e.do(t, slices.Concat([]string{"run", "-d", "--network=none", "-v", dir + ":/edi"}, strings.Fields(options), []string{image})...))
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(e.try("exec", id, "fairlead", "status"))
		}
		_, _ = e.try("rm", "-fv", id)
	})
	await.Success(t, 2*time.Minute, func() error {
		_, err := e.try("exec", id, "fairlead", "status")
		return err
	})
	e.do(t, "exec", id, "fairlead", "token", "create", "me", "--role", "admin")
	e.do(t, "exec", id, "fairlead", "deploy", "/edi/app.yaml")
	must(t, testcluster.PutFile(dir+"/in/order", []byte("<n>1</n>"), 0o666))
	testcluster.AwaitFiles(t, dir+"/out", 1)
	return id, run(t, "cat", dir+"/out/order")
}

const restricted = "--user=1000:1000 --read-only --tmpfs=/run --tmpfs=/tmp --cap-drop=ALL"

func TestImage(t *testing.T) {
	e := findEngine(t)
	image := e.build(t)
	for name, options := range map[string]string{"no options": "", "another user": "--user=1000:1000", "read-only root": restricted} {
		t.Run(name, func(t *testing.T) {
			id, got := e.deliver(t, image, folders(t, ""), options)
			if got != "<n>1</n>" {
				t.Errorf("delivered %q", got)
			}
			if data := e.do(t, "cp", id+":/var/lib/fairlead", "-"); strings.Contains(data, "\x7fELF\x02\x01") {
				t.Error("the volume has copies of the image's programs")
			}
			const passphrase = "--env=FAIRLEAD_PASSPHRASE=a long test passphrase"
			dir := folders(t, "")
			must(t, testcluster.PutFile(dir+"/edi.age", []byte(e.do(t, "exec", passphrase, id, "fairlead", "backup", "-")), 0o644))
			restore := []string{passphrase, "-v", dir + ":/edi", image, "restore", "/edi/edi.age", "-c", "/etc/fairlead/node.yaml"}
			e.do(t, append(strings.Fields("run --rm --network=none "+options), restore...)...)
		})
	}
	t.Run("validate", func(t *testing.T) {
		validate := func(temporary string) error {
			_, err := e.try("run", "--rm", "--network=none", "--user=1000", "--env=TMPDIR="+temporary, "-v", folders(t, "")+":/edi", image, "validate", "/edi/app.yaml")
			return err
		}
		must(t, validate("/tmp"))
		if err := validate("/usr"); err == nil || !strings.Contains(err.Error(), "installed, but does not start") {
			t.Errorf("without a temporary directory: got %v", err)
		}
	})
	t.Run("demo", func(t *testing.T) { e.do(t, "run", "--rm", "--network=none", image, "demo") })
}

func TestImageWithEngines(t *testing.T) {
	e := findEngine(t)
	dir := folders(t, "{step: xslt, files: [plain.xsl], with: {stylesheet: plain.xsl}}, {step: xslt, files: [map.xsl], with: {stylesheet: map.xsl}}")
	const start = `<x:stylesheet version="1.0" xmlns:x="http://www.w3.org/1999/XSL/Transform"`
	for name, text := range map[string]string{
		"plain.xsl": start + `><x:template match="/"><n><x:value-of select="n + 1"/></n></x:template></x:stylesheet>`,
		"map.xsl": start + ` xmlns:ms="urn:schemas-microsoft-com:xslt" xmlns:u="urn:u">
<ms:script language="C#" implements-prefix="u">public string Twice(string s) { return s + s; }</ms:script>
<x:template match="/"><n><x:value-of select="u:Twice(string(n))"/></n></x:template></x:stylesheet>`,
	} {
		must(t, testcluster.PutFile(filepath.Join(dir, name), []byte(text), 0o644))
	}
	const withScripts = " --env=FAIRLEAD_SECRETS__COMMAND_DIR=/usr/lib/fairlead/commands"
	if _, got := e.deliver(t, e.build(t, "--target=engines"), dir, restricted+withScripts); !strings.Contains(got, ">22</n>") {
		t.Errorf("delivered %q", got)
	}
}
