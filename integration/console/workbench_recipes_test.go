package console

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/integration/servers"
	"github.com/fairlead-io/fairlead/internal/authoring/scaffold"
	"github.com/fairlead-io/fairlead/internal/control/flowtest"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// A node delivers each recipe's samples. The stored message then goes through the workbench, and through
// fairlead test. All three must give the same names and bytes, except for the ID of a response.
func TestWorkbenchEqualsTheNodeForEveryRecipe(t *testing.T) {
	m := testcluster.NewMachine(t)
	m.Init("edi")
	writeFile(t, "", m.Dir, "commands", "xslt-scripts", "README")
	m.Start("FAIRLEAD_SECRETS__COMMAND_DIR=" + filepath.Join(m.Dir, "commands"))
	client := (&node{Machine: m, t: t}).client()
	await.Success(t, testcluster.Timeout, func() error { return client.Ready(t.Context()) })
	for _, r := range scaffold.Recipes() {
		t.Run(r.Name, func(t *testing.T) {
			if program, ok := map[string]string{"xslt": "xsltproc", "xsd": "xmllint", "biztalk-map": "mcs"}[r.Name]; ok {
				if _, err := exec.LookPath(program); err != nil {
					t.Skip("needs " + program)
				}
			}
			cli := testcluster.NewCLI(t, t.TempDir())
			cli.Env = m.Env
			cli.Run("init", "--recipe", r.Name)
			if r.Name == "e-invoice" {
				servers.CompleteEInvoice(t, cli.Dir)
				must(t, os.CopyFS(filepath.Join(m.Dir, "commands"), os.DirFS(filepath.Join(cli.Dir, "commands"))))
			}
			tests, err := flowtest.Find(cli.Dir)
			must(t, err)
			published, err := os.ReadFile(filepath.Join(cli.Dir, "app.yaml"))
			must(t, err)
			for i, dir := range tests {
				writeFile(t, string(published), cli.Dir, "app.yaml")                                      // each comparison rewrites it
				if name := filepath.Base(dir); !strings.HasPrefix(name, "unknown") && name != "invalid" { // these deliver nothing
					compareWithNode(t, cli, client, fmt.Sprint(r.Name, i), dir)
				}
			}
		})
	}
}

func compareWithNode(t *testing.T, cli testcluster.CLI, client *api.Client, application, test string) {
	sample, err := flowtest.Read(test)
	must(t, err)
	data := t.TempDir()
	useFolders(t, filepath.Join(cli.Dir, "app.yaml"), application, data, sample)
	writeFile(t, string(sample.Inputs[0].Content), data, "in", sample.Location, sample.Inputs[0].Name)
	cli.Run("deploy", "app.yaml")
	defer removeApplication(t, cli, client, application)
	var id string
	await.Success(t, testcluster.Timeout, func() error {
		list, err := client.Messages(t.Context(), api.MessageFilter{Application: application, History: true})
		if err != nil || len(list.Messages) == 0 || slices.ContainsFunc(list.Messages, func(m api.Message) bool { return m.Outcome == "" }) {
			return fmt.Errorf("not delivered: %+v, %v", list, err)
		}
		id = list.Messages[len(list.Messages)-1].ID // it may be a part or a response
		return nil
	})
	stored, err := client.MessageTestCase(t.Context(), id)
	must(t, err)
	sent := withTestResponseIDs(filesBelow(t, filepath.Join(data, "out")), application, stored)

	request := apitypes.WorkbenchRunRequest{Draft: apitypes.WorkbenchDraft{Application: application}, Case: *stored}
	run, err := client.RunWorkbench(t.Context(), request)
	must(t, err)
	if strings.HasPrefix(application, "biztalk-map") || strings.HasPrefix(application, "e-invoice") {
		if !run.NeedsPrograms {
			t.Error("a program has run without run_programs")
		}
		request.RunPrograms = true
		run, err = client.RunWorkbench(t.Context(), request)
		must(t, err)
	}
	shown := map[string]string{}
	for _, stage := range run.Stages {
		for _, m := range stage.Results.Messages {
			if stage.Path[0] == "send_ports" && stage.Path[2] == "steps" {
				shown[stage.Path[1]+"/"+m.Name] = string(m.Content)
			}
		}
	}
	cli.Run("message", "save-test", id, application)
	cli.Run("test", "--run", application, "--update")
	for name, got := range map[string]map[string]string{"the workbench": shown, "the saved test": filesBelow(t, filepath.Join(cli.Dir, "tests", application, "expected"))} {
		if len(sent) == 0 || !maps.Equal(got, sent) {
			t.Errorf("%s has\n%q\nbut the node sent\n%q\n%s", name, got, sent, run.Problem)
		}
	}
}

// removeApplication also forgets its counters. Otherwise, the next counter with the same name would start on hold.
func removeApplication(t *testing.T, cli testcluster.CLI, client *api.Client, application string) {
	cli.Run("application", "remove", application, "--yes")
	list, err := client.ListCounters(t.Context())
	must(t, err)
	for _, c := range list.Counters {
		cli.Run("counter", "forget", c.Name)
	}
}

// withTestResponseIDs renames the files that a node has named after a response's ID. A test derives that ID
// from the port's name without the application, so that its expected files do not depend on the latter.
func withTestResponseIDs(files map[string]string, application string, c *apitypes.TestCase) map[string]string {
	var ids []string
	for _, r := range c.Responses {
		ids = append(ids, pipeline.ResponseID(c.ID, application+"."+r.Port), pipeline.ResponseID(c.ID, r.Port))
	}
	renamed, replacer := map[string]string{}, strings.NewReplacer(ids...)
	for name, content := range files {
		renamed[replacer.Replace(name)] = content
	}
	return renamed
}

func filesBelow(t *testing.T, dir string) map[string]string {
	files := map[string]string{}
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || strings.Contains(path, "/.") {
			return err
		}
		content, err := os.ReadFile(filepath.Join(dir, path))
		files[path] = string(content)
		return err
	}))
	return files
}

// foreignPlaceholder matches the properties that a folder does not set.
var foreignPlaceholder = regexp.MustCompile(`\{\{(http|sql|mail|batch)\.[^}]*\}\}`)

// folders has the parent folder of each section's endpoints.
var folders = map[string]string{"receive_locations": "in", "send_ports": "out"}

// useCustomProperties makes expressions read the sample's properties, such as as2.from, under custom names.
// A folder does not set them, so it also returns the properties for a set step.
func useCustomProperties(source []byte, sample *apitypes.TestCase) (_ []byte, properties map[string]string) {
	properties = map[string]string{}
	for name, value := range sample.Properties {
		use, custom := fmt.Appendf(nil, "context[%q]", name), strings.ReplaceAll(name, ".", "_")
		if bytes.Contains(source, use) {
			source = bytes.ReplaceAll(source, use, fmt.Appendf(nil, "context[%q]", "custom."+custom))
			properties[custom] = strconv.Quote(value)
		}
	}
	return source, properties
}

// useFolders keeps a recipe's tables, steps, routes, counters and names. It replaces the endpoints with
// folders below data, or with a local service if they are called.
func useFolders(t *testing.T, file, application, data string, sample *apitypes.TestCase) {
	type object = map[string]any
	source, err := os.ReadFile(file)
	must(t, err)
	for endpoint := range config.WrittenNames(file, source) {
		must(t, os.MkdirAll(filepath.Join(data, folders[endpoint[0]], endpoint[1]), 0o755))
	}
	source, properties := useCustomProperties(source, sample)
	var d object
	must(t, yaml.Unmarshal(source, &d))
	d["application"] = application
	delete(d, "hosts")
	replace := func(entry any, section, name string) object {
		e := entry.(object)
		maps.DeleteFunc(e, func(key string, _ any) bool {
			return !slices.Contains([]string{"for_each", "steps", "to", "failed_to", "on_bad_part", "counters"}, key) && !strings.HasPrefix(key, "response_")
		})
		if e["for_each"] != nil {
			name += "-${row}"
		}
		e["adapter"], e["endpoint"] = "file", object{"directory": filepath.Join(data, folders[section], name)}
		return e
	}
	for name, entry := range d["receive_locations"].(object) {
		l := replace(entry, "receive_locations", name)
		l["track"], l["schedule"] = "content", object{"every": "1s"}
		l["endpoint"].(object)["stable_for"] = "0s"
		if len(properties) > 0 {
			steps, _ := l["steps"].([]any)
			l["steps"] = slices.Insert(steps, 0, any(object{"step": "set", "with": object{"properties": properties}}))
		}
		sample.Location = cmp.Or(sample.Location, name)
	}
	for name, entry := range d["send_ports"].(object) {
		template, _ := entry.(object)["endpoint"].(object)["name"].(string)
		p := replace(entry, "send_ports", name)
		p["endpoint"].(object)["name"] = foreignPlaceholder.ReplaceAllString(cmp.Or(template, "{{filename}}"), "{{file.size}}")
		p["endpoint"].(object)["if_exists"] = "fail"
		if p["response_to"] == nil && p["response_routes"] == nil {
			continue
		}
		service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			request, _ := io.ReadAll(r.Body)
			os.WriteFile(filepath.Join(data, "out", name, sample.Inputs[0].Name), request, 0o600)
			w.Header().Set("Content-Type", "application/json")
			w.Write(sample.Responses[0].Content)
		}))
		t.Cleanup(service.Close)
		p["adapter"], p["endpoint"] = "http", object{"url": service.URL}
	}
	source, err = yaml.Marshal(d)
	must(t, err)
	writeFile(t, string(source), file)
}

// A message whose response has failed a step becomes a test even without track: content.
func TestWorkbenchHasTheResponseOfASuspendedCall(t *testing.T) {
	n := startNode(t, "node-a", "cluster", "init", "edi", "--profile", testcluster.LongLeaseProfile)
	app := n.CLI
	app.Dir = n.folder("app")
	app.Run("init", "--recipe", "enrich-from-api")
	sample, err := flowtest.Read(filepath.Join(app.Dir, "tests", "sample"))
	must(t, err)
	sample.Responses[0].Content = []byte(`{"id": 7}`)
	useFolders(t, filepath.Join(app.Dir, "app.yaml"), "shop", n.Dir, sample)
	writeFile(t, string(sample.Inputs[0].Content), n.Dir, "in", "orders", "order.json")
	app.Run("deploy", "app.yaml", "--set", "receive_locations.orders.track=headers")
	n.AwaitOutput("suspended", "message", "list")
	list, err := n.client().Messages(t.Context(), api.MessageFilter{})
	must(t, err)
	for _, m := range list.Messages {
		saved := app.Run("message", "save-test", m.ID, m.ID)
		if report, _ := app.Try("test", "--run", m.ID); !strings.Contains(report, "a required value is missing: name") {
			t.Errorf("the test does not repeat the failure of %+v:\n%s%s", m, saved, report)
		}
	}
	n.awaitSymptom("content-stranded", "location/shop.orders/suspended")
}
