package container

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const deployment = `
hosts: {mover: {clustered: true}}
receive_locations:
  in: {host: mover, adapter: file, endpoint: {directory: /in, stable_for: 0s}, schedule: {every: 100ms}, to: [out]}
send_ports:
  out: {host: mover, adapter: file, endpoint: {directory: /out, name: "{{file.name}}", if_exists: replace}}`

var tokenPattern = regexp.MustCompile(`fairlead_\S{20,}`)

func (c *container) deploy() {
	run(c.t, "install", "-d", "-m", "777", c.path("in"), c.path("out"))
	cmd := c.command(c.user, []string{c.entrypoint[0], "deploy", "-"})
	cmd.Stdin = strings.NewReader(deployment)
	_, err := output(cmd)
	must(c.t, err)
}

func (c *container) expectDelivery(name string) {
	must(c.t, testcluster.PutFile(c.path("in/"+name), []byte("10 pencils"), 0o644))
	await.Success(c.t, time.Minute, func() error {
		content, err := os.ReadFile(c.path("out/" + name))
		if err == nil && string(content) != "10 pencils" {
			return fmt.Errorf("delivered %q", content)
		}
		return err
	})
}

// expectConsole checks that the node refuses anonymous clients, and that a token opens the editor.
func (c *container) expectConsole(ca string) {
	token := tokenPattern.FindString(c.fairlead(c.user, "token create me --role admin"))
	c.expectStatus("200", ca, "/healthz")
	for _, path := range []string{"/v1/status", "/v1/configuration", "/metrics"} {
		c.expectStatus("401", ca, path)
	}
	cookies := filepath.Join(c.t.TempDir(), "cookies")
	c.expectStatus("303", ca, "/sign-in", "-c", cookies, "-d", "token="+token)
	c.expectStatus("200", ca, "/edit", "-b", cookies)
}

func TestContainerIsSelfContained(t *testing.T) {
	t.Parallel()
	c := newContainer(t, newBridge(t), "3f2a9c", "172.29.79.2")
	stop := c.start()
	c.expectConsole("var/lib/fairlead/console.pem")
	c.deploy()
	c.expectDelivery("order")
	if owner := run(t, "stat", "-c", "%u", c.path("out/order")); owner != "65532\n" {
		t.Errorf("the node runs as user %s", owner)
	}
	stop()
	if c.checkHealth() == nil {
		t.Error("a stopped node passes the health check")
	}
}

// The steps are those in CHANGELOG.md, under Containers.
func TestVolumeOfRootContainerWorksAfterChown(t *testing.T) {
	t.Parallel()
	c := newContainer(t, newBridge(t), "3f2a9c", "172.29.79.2")
	old := *c
	old.user, old.hostname = "0:0", "b71e04"
	old.env = []string{"FAIRLEAD_NODE__NAME=fairlead", "FAIRLEAD_LISTEN__HTTP_TLS=false", "FAIRLEAD_CLUSTER__STANDALONE=false", "FAIRLEAD_SECRETS__CONFINE_COMMANDS=false"}
	stop := old.start()
	old.deploy()
	old.expectDelivery("before")
	stop()

	run(t, "find", c.path("run/fairlead"), c.path("tmp"), "-mindepth", "1", "-delete") // not in the volume
	run(t, "chown", "-R", "65532:65532", c.path("var/lib/fairlead"))
	c.start()
	c.expectDelivery("after")
	c.expectConsole("var/lib/fairlead/console.pem")
}

func TestComposeExampleFormsCluster(t *testing.T) {
	t.Parallel()
	bridge := newBridge(t)
	var compose struct {
		Services map[string]struct {
			Hostname    string
			Environment []string
			Networks    map[string]map[string]string
		}
	}
	text, err := os.ReadFile("../../packaging/compose.yaml")
	must(t, err)
	must(t, yaml.Unmarshal(text, &compose))
	var first *container
	for _, name := range []string{"edi1", "edi2", "edi3"} {
		service := compose.Services[name]
		c := newContainer(t, bridge, service.Hostname, service.Networks["default"]["ipv4_address"])
		c.env = append(c.env, service.Environment...)
		setup := "cluster init edi"
		if first == nil {
			first = c
		} else {
			setup = "cluster join 172.29.79.11:7947 " + tokenPattern.FindString(first.fairlead(first.user, "cluster token"))
		}
		c.fairlead("0:0", setup+" -c /etc/fairlead/node.yaml")
		c.start()
	}
	alive := regexp.MustCompile(`(?m)^\W*edi[123]\b.*\balive\b`)
	await.Success(t, time.Minute, func() error {
		if nodes := first.fairlead(first.user, "node list"); len(alive.FindAllString(nodes, -1)) != 3 {
			return fmt.Errorf("want three live nodes:\n%s", nodes)
		}
		return nil
	})
	first.expectConsole("var/lib/fairlead/tls/ca.pem")
}
