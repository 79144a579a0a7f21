package bench

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/steptrial"
	"github.com/fairlead-io/fairlead/internal/lib/certificates"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

// stepRunner holds the files of one chain.
type stepRunner struct {
	b   *testing.B
	dir string
}

func (c chain) start(b *testing.B, rng *rand.Rand) func(n int) []usage {
	r := stepRunner{b, testcluster.TempDir(b)}
	mustSucceed(b, os.CopyFS(r.dir, os.DirFS("testdata/features")))
	r.writeLargeSchema()
	r.prepare(c.stages[0].step())
	var opened []openStage
	for _, s := range c.stages {
		opened = append(opened, r.open(s))
	}
	return func(n int) (used []usage) {
		messages := []stepMessage{{c.in.name, c.in.generate(b, rng, n)}}
		for _, s := range opened {
			inputs := messages
			u := usageDuring(b, s.plugin, func() { messages = r.run(s, inputs) })
			if found := countMarkers(messages); found != n && !s.opaque {
				b.Fatalf("%s: the output has %d of %d values", s.name, found, n)
			}
			u.tool, u.toolCPU = r.runTool(s.tool, inputs)
			used = append(used, u)
		}
		return used
	}
}

func (s stage) step() string { return strings.Fields(s.name)[0] }

// prepare creates the keys and programs that a step needs.
func (r stepRunner) prepare(step string) {
	switch step {
	case "command":
		runMeasured(r.b, r.shell(r.b.Context(), `ln -s "$(command -v cat)" cat`))
	case "mime":
		key, certificate, err := certificates.NewIdentity("bench", time.Now().AddDate(1, 0, 0))
		mustSucceed(r.b, errors.Join(err,
			os.WriteFile(filepath.Join(r.dir, "key.pem"), key, 0o600),
			os.WriteFile(filepath.Join(r.dir, "certificate.pem"), certificate, 0o600)))
	case "pgp":
		tool(r.b, "gpg")
		r.b.Cleanup(func() { runMeasured(r.b, r.shell(context.Background(), "gpgconf --kill gpg-agent")) })
		runMeasured(r.b, r.shell(r.b.Context(), `gpg --batch --passphrase '' --quick-generate-key bench future-default &&
			gpg --armor --export >public.asc && gpg --armor --export-secret-keys >private.asc`))
	}
}

// writeLargeSchema adds types that no message uses, as industry schemas have.
func (r stepRunner) writeLargeSchema() {
	small, err := os.ReadFile(filepath.Join(r.dir, "rows.xsd"))
	mustSucceed(r.b, err)
	const end = "</xs:schema>\n"
	large := bytes.TrimSuffix(small, []byte(end))
	for i := range 3000 {
		large = fmt.Appendf(large, `<xs:complexType name="t%d"><xs:sequence><xs:element name="a" type="xs:date"/></xs:sequence></xs:complexType>`, i)
	}
	mustSucceed(r.b, os.WriteFile(filepath.Join(r.dir, "large.xsd"), append(large, end...), 0o600))
}

func (r stepRunner) shell(ctx context.Context, script string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "sh", append([]string{"-c", script, "sh"}, args...)...)
	cmd.Dir, cmd.Env = r.dir, append(os.Environ(), "GNUPGHOME="+r.dir)
	return cmd
}

const stepDeployment = `
receive_locations:
  in:
    adapter: file
    endpoint: {directory: /in}
    steps: [{step: %s, files: [%s], timeout: 2m, with: {%s}}]
    to: [out]
send_ports:
  out: {adapter: discard}
`

// engines names the program without which a step's rows cannot run.
var engines = map[string]string{"xsd": "xmllint", "xslt": "xsltproc"}

type openStage struct {
	stage
	trial  *steptrial.Trial
	plugin int // process ID
}

// open starts a plugin for the stage, as `fairlead test step` does.
func (r stepRunner) open(s stage) openStage {
	if engine := engines[s.step()]; engine != "" {
		tool(r.b, engine)
	}
	file := filepath.Join(r.dir, "app.yaml")
	source := fmt.Appendf(nil, stepDeployment, s.step(), s.file, strings.ReplaceAll(s.with, "DIR", r.dir))
	deployment, err := config.ParseDeployment(file, source, config.Facts{Partial: true, Files: config.FilesBeside(file)})
	mustSucceed(r.b, err)
	log := slog.New(slog.DiscardHandler)
	if stepsPlugin.Path == "" {
		stepsPlugin = handler.Inspect(r.b.Context(), filepath.Join(testcluster.Current(r.b).Adapters, "fairlead-adapter-steps"), log)
	}
	mustSucceed(r.b, stepsPlugin.Err)
	others := processTree(os.Getpid())
	trial, err := steptrial.Open(r.b.Context(), steptrial.Config{
		Deployment: deployment, Location: "in", Binaries: []handler.Binary{stepsPlugin}, Resolver: config.Resolver{CommandDir: r.dir}, Log: log,
	})
	mustSucceed(r.b, err)
	r.b.Cleanup(trial.Close)
	started := slices.DeleteFunc(processTree(os.Getpid()), func(pid int) bool { return slices.Contains(others, pid) })
	if len(started) == 0 {
		r.b.Fatal("cannot find the plugin's process in /proc/self/task/*/children")
	}
	return openStage{s, trial, started[0]}
}

// stepsPlugin is inspected only once, because that starts it.
var stepsPlugin handler.Binary

type stepMessage struct {
	name    string
	content []byte
}

func (r stepRunner) run(s openStage, inputs []stepMessage) (outputs []stepMessage) {
	collect := func(o *steptrial.Output) error {
		if o.State != steptrial.OK {
			return fmt.Errorf("%s: %s: %s", s.name, o.State, o.Reason)
		}
		body, err := o.Open()
		if err != nil {
			return err
		}
		defer body.Close()
		content, err := io.ReadAll(body)
		outputs = append(outputs, stepMessage{o.Name, content})
		return err
	}
	for _, m := range inputs {
		mustSucceed(r.b, s.trial.Run(r.b.Context(), steptrial.Input{Name: m.name, Content: bytes.NewReader(m.content)}, collect))
	}
	return outputs
}

// runTool runs a tool once for all inputs. It returns no name if the tool is not installed.
func (r stepRunner) runTool(script string, inputs []stepMessage) (name string, cpu time.Duration) {
	name, _, _ = strings.Cut(script, " ")
	if _, err := exec.LookPath(name); err != nil {
		return "", 0
	}
	var files []string
	for i, m := range inputs {
		files = append(files, fmt.Sprintf("%d-%s", i, m.name))
		mustSucceed(r.b, os.WriteFile(filepath.Join(r.dir, files[i]), m.content, 0o600))
	}
	ctx, cancel := context.WithTimeout(r.b.Context(), testcluster.Timeout)
	defer cancel()
	used, _ := runMeasured(r.b, r.shell(ctx, "exec "+script+" >tool.out", files...))
	return name, used.cpu
}

func countMarkers(messages []stepMessage) (n int) {
	for _, m := range messages {
		n += bytes.Count(m.content, []byte(marker))
	}
	return n
}
