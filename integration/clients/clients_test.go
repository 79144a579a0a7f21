package clients

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

func run(t *testing.T, dir, program string, args ...string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	var stderr strings.Builder
	cmd := exec.CommandContext(ctx, program, args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "PYTHONPATH="+dir, "GOWORK=off")
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", program, err, out, &stderr)
	}
	return string(out)
}

func installed(t *testing.T, name string) string {
	t.Helper()
	if testing.Short() {
		t.Skip("runs OpenAPI Generator")
	}
	if _, err := os.Stat(servers.Path(name)); err != nil {
		t.Skipf("run integration/servers/install %s", name)
	}
	return servers.Path(name)
}

func generate(t *testing.T, language string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	run(t, dir, "java", "-XX:TieredStopAtLevel=1", "-cp", installed(t, "openapi-generator")+"/lib/*", "org.openapitools.codegen.OpenAPIGenerator",
		"generate", "-i", filepath.Join(testcluster.Root(t), "runtime/api/openapi.yaml"), "-g", language, "-o", dir,
		"--global-property", "apiTests=false,modelTests=false,apiDocs=false,modelDocs=false")
	return dir
}

func TestGoClientCompiles(t *testing.T) {
	run(t, generate(t, "go"), "go", "build", "-mod=mod", ".")
}

func TestPythonClientDeploysAndDownloads(t *testing.T) {
	python := installed(t, "openapi-python") + "/bin/python"
	client := generate(t, "python")
	c := testcluster.Start(t, 1, testcluster.OpenConsole)
	const content = "\x00\xfforder"
	in := t.TempDir()
	if err := testcluster.PutFile(filepath.Join(in, "order.bin"), []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	deployment := fmt.Sprintf(`
receive_locations:
  in: {adapter: file, endpoint: {directory: %q, stable_for: 0s}, schedule: {every: 1s}, track: content, to: [out]}
send_ports:
  out: {adapter: file, endpoint: {directory: %q}}
`, in, t.TempDir())
	script := filepath.Join(testcluster.Root(t), "integration/clients/testdata/use_client.py")
	if got := run(t, client, python, script, strings.TrimSuffix(c.Nodes[0].Console(), "/"), deployment); got != content {
		t.Errorf("downloaded %q, want %q", got, content)
	}
}
