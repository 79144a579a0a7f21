package kubernetes

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/contract/product"
)

const chartDir = "../../packaging/helm/fairlead"

// fullRun is set by `make test-kubernetes`.
var fullRun = os.Getenv("FAIRLEAD_TEST_KUBERNETES") != ""

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// command never sees the user's Kubernetes or Helm settings, so it cannot reach their clusters.
func command(args ...string) *exec.Cmd {
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "KUBECONFIG=" + os.DevNull, "HOME=" + os.TempDir()}
	return cmd
}

func output(cmd *exec.Cmd) (string, error) {
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%v: %w: %s%s", cmd, err, out, &stderr)
	}
	return string(out), nil
}

func run(t *testing.T, args ...string) string {
	t.Helper()
	out, err := output(command(args...))
	must(t, err)
	return out
}

// tool returns the path of a program that integration/servers has installed.
func tool(t *testing.T, path string) string {
	t.Helper()
	path, err := exec.LookPath(servers.Path(path))
	if err != nil && !fullRun {
		t.Skipf("run make servers: %v", err)
	}
	must(t, err)
	return path
}

func helm(t *testing.T) string { return tool(t, "helm/bin/helm") }

func read(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	must(t, err)
	return string(data)
}

func tempFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

// example returns the first YAML block of a guide that contains text.
func example(t *testing.T, guide, text string) string {
	t.Helper()
	blocks := regexp.MustCompile("(?s)```yaml\n(.*?)```")
	for _, block := range blocks.FindAllStringSubmatch(read(t, "../../docs/how-to/"+guide), -1) {
		if strings.Contains(block[1], text) {
			return block[1]
		}
	}
	t.Fatalf("%s has no example with %q", guide, text)
	return ""
}

func guideValues(t *testing.T) string { return tempFile(t, example(t, "kubernetes.md", "listeners:")) }

// object has the fields of Kubernetes objects that the tests interpret.
type object struct {
	Kind     string
	Metadata struct{ Name string }
	Data     map[string]string
	Spec     struct {
		Replicas            int
		ServiceName         string `yaml:"serviceName"`
		PodManagementPolicy string `yaml:"podManagementPolicy"`
		PublishNotReady     bool   `yaml:"publishNotReadyAddresses"`
		Selector            map[string]any
		Template            struct {
			Metadata struct{ Annotations map[string]string }
			Spec     podSpec
		}
	}
}

// render returns the objects of the release edi, by KIND/NAME.
func render(t *testing.T, flags ...string) map[string]object {
	t.Helper()
	text := run(t, append([]string{helm(t), "template", "edi", chartDir, "-f", guideValues(t)}, flags...)...)
	objects := map[string]object{}
	for documents := yaml.NewDecoder(strings.NewReader(text)); ; {
		var o object
		err := documents.Decode(&o)
		if errors.Is(err, io.EOF) {
			return objects
		}
		must(t, err)
		objects[o.Kind+"/"+o.Metadata.Name] = o
	}
}

func TestChartMatchesSource(t *testing.T) {
	if want := fmt.Sprintf("version: %s\nappVersion: %[1]s\n", product.Version); !strings.Contains(read(t, chartDir+"/Chart.yaml"), want) {
		t.Errorf("Chart.yaml needs these lines:\n%s", want)
	}
	if read(t, chartDir+"/files/alerts.yml") != read(t, "../../configs/prometheus/alerts.yml") {
		t.Error("copy configs/prometheus/alerts.yml to packaging/helm/fairlead/files")
	}
}

func TestLint(t *testing.T) {
	run(t, helm(t), "lint", "--strict", chartDir)
	run(t, helm(t), "lint", "--strict", chartDir, "-f", "testdata/options.yaml", "--set=serviceMonitor.enabled=true,prometheusRule.enabled=true")
}

func TestInvalidValuesAreRefused(t *testing.T) {
	for value, want := range map[string]string{
		`replicas=2`:                                      "replicas",
		`replicaCount=5`:                                  "replicaCount",
		`listeners=[{"name":"a","port":8080}]`:            "host",
		`listeners=[{"name":"a","host":"h","port":7948}]`: "port 7948 is used",
	} {
		_, err := output(command(helm(t), "template", "edi", chartDir, "--set-json", value))
		if _, message, _ := strings.Cut(fmt.Sprint(err), "Error:"); !strings.Contains(message, want) {
			t.Errorf("%s: got %v, want an error about %s", value, err, want)
		}
	}
}

func TestInvalidReleaseNamesAreRefused(t *testing.T) {
	for _, name := range []string{"1edi", "edi.prod", strings.Repeat("a", 53)} {
		if _, err := output(command(helm(t), "template", name, chartDir)); !strings.Contains(fmt.Sprint(err), "at most 52") {
			t.Errorf("%s: got %v, want an error about the name", name, err)
		}
	}
}

func TestOnlyNodeSettingsRestartNodes(t *testing.T) {
	checksum := func(flags ...string) string {
		return render(t, flags...)["StatefulSet/edi"].Spec.Template.Metadata.Annotations["checksum/config"]
	}
	before := checksum()
	if checksum("--set=replicas=5", "--set-json=listeners=[]") != before {
		t.Error("scaling or changing the listeners restarts the nodes")
	}
	if checksum("--set=config.log.level=warn") == before {
		t.Error("changing the node file does not restart the nodes")
	}
}
