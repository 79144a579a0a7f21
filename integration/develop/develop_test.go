//go:build unix

package develop

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/authoring/scaffold"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

func skipIfShort(t *testing.T) {
	if testing.Short() {
		t.Skip("runs real programs for several seconds")
	}
}

func TestEveryRecipeHasAPassingTest(t *testing.T) {
	skipIfShort(t)
	t.Parallel()
	for _, r := range scaffold.Recipes() {
		t.Run(r.Name, func(t *testing.T) {
			p := newProject(t)
			if program, ok := map[string]string{"xslt": "xsltproc", "xsd": "xmllint", "biztalk-map": "mcs"}[r.Name]; ok {
				if _, err := exec.LookPath(program); err != nil {
					t.Skip("needs " + program)
				}
			}
			p.run("init --recipe "+r.Name, 0, "app.yaml")
			if r.Name == "e-invoice" {
				servers.CompleteEInvoice(t, p.dir)
			}
			// A busy machine may postpone compilation until the test runs the step.
			if out := p.run("test", 0, "0 failed"); strings.Count(out, "warning") > strings.Count(out, "validation ran out of time") {
				t.Error(out)
			}
		})
	}
}

func TestUnusedAdaptersStartOnlyToExplainErrors(t *testing.T) {
	p := newProject(t)
	p.run("init --recipe folder-to-folder", 0, "app.yaml")
	dir := t.TempDir()
	// Any attempt to start this file causes a warning with its name.
	p.must(os.WriteFile(filepath.Join(dir, "fairlead-adapter-unused"), nil, 0o600))
	if out := p.run("test --adapters "+dir, 0, "0 failed"); strings.Contains(out, "fairlead-adapter-unused") {
		t.Error(out)
	}
	p.edit("app.yaml", "adapter: file", "adapter: fiel")
	p.run("test --adapters "+dir, 2, "fairlead-adapter-unused")
}

func TestCommandsDoNotLaunchUnusedAdapters(t *testing.T) {
	p := newProject(t)
	p.run("init --recipe folder-to-folder", 0, "app.yaml")
	bundled, dir := testcluster.Current(t).Adapters, t.TempDir()
	hangs := fmt.Sprintf("#!/bin/sh\necho launched > %q\nexec sleep 600\n", filepath.Join(p.dir, "unused.log"))
	p.must(os.WriteFile(filepath.Join(dir, "fairlead-adapter-unused"), []byte(hangs), 0o700))
	flag := " --adapters " + dir + "," + bundled
	run := func(args string, status int, want string) {
		t.Helper()
		p.run(args+flag, status, want)
		if p.read("unused.log") != "" {
			t.Fatalf("%s launched the unused adapter", args)
		}
	}
	run("validate", 0, "ok (deployment)")
	run("validate --set receive_locations.inbox.to=[typo]", 2, "there is no send port")
	run("test", 0, "0 failed")
	run("adapter describe file", 0, "directory")
	if testing.Short() {
		return
	}
	stop := p.dev(flag)
	p.write("in/order.csv", "pencils")
	p.await("dev.log", "delivered  inbox/order.csv")
	stop()
	if log := p.read("dev.log"); p.read("unused.log") != "" || strings.Contains(log, "reloaded") {
		t.Errorf("dev launched the unused adapter, or reported a first load as a rebuild:\n%s", log)
	}
}

func TestMisuseIsRefused(t *testing.T) {
	p := newProject(t)
	p.run("dev", 2, "fairlead init")
	p.write("app.yaml", "hosts: {}")
	p.run("init", 2, "app.yaml already exists")
	p.run("test", 2, "no tests found")
	p.run("test --adapters none", 2, "no adapters")
	p.run("dev --adapters none", 2, "no adapters")
	p.run("dev --listen 7948", 1, "must be a loopback address")
}

func TestTheReadmesFirstFlow(t *testing.T) {
	skipIfShort(t)
	p := newProject(t)
	readme, err := os.ReadFile("../../README.md")
	p.must(err)
	flow := string(regexp.MustCompile("(?s)```yaml\n(.*?)```").FindSubmatch(readme)[1])
	if strings.Count(flow, "\n") != 6 {
		t.Errorf("want six lines:\n%s", flow)
	}
	p.write("app.yaml", flow)
	p.run("validate app.yaml", 2, "set base_directory")
	p.run("validate", 2, "runs as it is with `fairlead dev`; for a cluster, add base_directory")
	if out := p.run("validate --set send_ports.outbox.endpoint.typo=1", 2, "typo"); strings.Contains(out, "fairlead dev") {
		t.Errorf("a file with another error is said to run:\n%s", out)
	}
	stop := p.dev("")
	p.await("dev.log", "watching   inbox: drop files into in/")
	socket := regexp.MustCompile(`unix:[^"]+`).FindString(p.read("dev.log"))
	p.run("application show --address "+socket, 0, "every: 250ms")
	p.run("dev", 1, "already running")

	p.edit("app.yaml", "[outbox]", "[outbx]")
	p.await("dev.log", "app.yaml:2:58: receive_locations.inbox.to[0]: there is no send port")
	p.write("in/order.csv", "pencils")
	p.await("out/order.csv", "pencils")
	p.await("dev.log", "delivered  inbox/order.csv → outbox/order.csv (7 B)")

	p.write("app.yaml", strings.Replace(flow, "directory: in", "directory: .", 1))
	p.await("dev.log", "the application's own files")
	p.write("app.yaml", strings.Replace(flow, "directory: in", "directory: ~/in", 1))
	p.await("dev.log", "~ is not expanded to your home directory")
	p.write("app.yaml", "application: renamed\n"+flow)
	p.await("dev.log", "deployed   application renamed")
	stop()
	if log := p.read("dev.log"); strings.Count(log, "inbox/order.csv") != 1 {
		t.Errorf("want one line for the message:\n%s", log)
	}
}

const orders = `
variables: {prefix: , day: }
receive_locations:
  inbox:
    adapter: file
    endpoint: {directory: in, stable_for: 1s}
    failed_to: rejected
    steps:
      - {step: split, with: {format: csv}}
      - {step: convert, with: {from: csv, to: json}}
routes:
  - {to: [erp], when: 'context["fairlead.part"] == "1"'}
  - {to: [strict, nameless], when: 'context["fairlead.part"] == "2"'}
send_ports:
  erp:
    adapter: file
    endpoint: {directory: "out/erp/{{fairlead.location}}", create_directories: true, name: "${var:prefix}-${var:day}-{{filename}}", if_exists: fail}
    steps: [{step: command, files: [maps/edit.sed], with: {run: [sed, -f, maps/edit.sed], env: {KEY: "${secret:key}"}}}]
  strict:
    adapter: file
    endpoint: {directory: out/strict}
    steps: [{step: validate, with: {format: xml}}]
    failed_to: rejected
  nameless: {adapter: file, endpoint: {directory: out/nameless, name: "{{custom.none}}", if_exists: fail}, backup: spare}
  spare: {adapter: file, endpoint: {directory: out/spare, name: "{{file.path}}", if_exists: fail}}
  rejected: {adapter: file, endpoint: {directory: out/rejected, name: "{{fairlead.error.port}}-{{filename}}", if_exists: fail}}
`

func TestANodeDeliversWhatTheTestExpects(t *testing.T) {
	skipIfShort(t)
	p := newProject(t)
	const flags = " --application shop --values values/test.yaml --set variables.day=7 --secret key=tools/key --command-dir tools"
	p.write("app.yaml", orders)
	p.write("values/test.yaml", "variables: {prefix: acme}")
	p.write("maps/edit.sed", "s/pen/ink/\n")
	p.write("tools/key", "a long secret")
	sed, err := exec.LookPath("sed")
	p.must(err)
	p.must(os.Symlink(sed, filepath.Join(p.dir, "tools/sed")))
	for _, dir := range []string{"tests/orders/input/", "in/"} {
		p.write(dir+"good.csv", "item\npen\ncap\nbox\n")
		p.write(dir+"bad.csv", "item\n\"pen")
	}
	p.write("tests/typo/test.yaml", "locaton: inbox")
	p.run("test --junit report.xml"+flags, 1, "unexpected: erp/shop.inbox/acme-7-good-000001.json")
	p.await("report.xml", `<testsuite name="shop" tests="2" failures="1" errors="1">`)
	p.run("test --run orders --update"+flags, 0, "1 updated")

	p.dev(flags)
	p.await("dev.log", "inbox/good.csv")
	p.await("dev.log", "inbox/bad.csv")
	expected, count := os.DirFS(filepath.Join(p.dir, "tests/orders/expected")), 0
	p.must(fs.WalkDir(expected, ".", func(path string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() {
			count++
			await.Success(t, await.Limit, func() error { // the log can name an item before its parts arrive
				if p.read("out/"+path) != p.read("tests/orders/expected/"+path) {
					return fmt.Errorf("the node did not deliver %s:\n%s", path, p.read("dev.log"))
				}
				return nil
			})
		}
		return err
	}))
	if count != 5 {
		t.Errorf("the test has %d outputs, want 5", count)
	}

	p.edit("maps/edit.sed", "ink", "nib")
	p.await("dev.log", "maps/edit.sed")
	p.run("test --run orders"+flags, 1, `got:  {"item":"nib"}`)
}

func TestDevKeepsMessagesButDoesNotRunThePreviousDeployment(t *testing.T) {
	skipIfShort(t)
	p := newProject(t)
	p.write("app.yaml", `
receive_locations:
  inbox: {adapter: file, endpoint: {directory: old, stable_for: 0s}, to: [queue, pairs]}
  reader: {adapter: queue, endpoint: {broker: "embedded:", queue: q}, to: [copy], enabled: false}
send_ports:
  queue: {adapter: queue, endpoint: {broker: "embedded:", queue: q}}
  copy: {adapter: file, endpoint: {directory: out, name: copy, if_exists: append}}
  pairs: {adapter: file, endpoint: {directory: out, name: pair, if_exists: fail}, batch: {format: lines, max_messages: 2, max_age: 1h}}
`)
	p.write("old/a", "first\n")
	stop := p.dev("")
	p.await("dev.log", "delivered  inbox/a")
	stop()

	p.write("old/b", "stays\n")
	p.write("new/c", "second\n")
	p.edit("app.yaml", "directory: old", "directory: new")
	p.edit("app.yaml", "enabled: false", "enabled: maybe")
	p.dev("")
	p.await("dev.log", "Nothing is deployed")
	p.edit("app.yaml", "enabled: maybe", "enabled: true")
	p.await("dev.log", "delivered  inbox/c")
	p.await("out/copy", "first\n")
	p.await("out/pair", "first\nsecond\n")
	if log := p.read("dev.log"); p.read("old/b") == "" || strings.Contains(log, "inbox/a") {
		t.Errorf("the previous run's deployment or output was repeated:\n%s", log)
	}
}

func TestCommonRepositoryLayouts(t *testing.T) {
	skipIfShort(t)
	p := newProject(t)
	p.run("init", 0, "app.yaml")
	p.write("production.yaml", "base_directory: /mnt/orders")
	p.write("tests/sample/expected/.gitkeep", "")
	p.run("test --values ./production.yaml --junit reports/flows.xml", 0, "1 passed")
}
