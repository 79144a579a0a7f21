package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const trialDeployment = `hosts: {h: {clustered: true}}
receive_locations:
  orders:
    host: h
    adapter: file
    endpoint: {directory: /in}
    steps:
      - step: lines
      - {step: drop, when: 'context["custom.kind"] == "test"'}
    on_bad_part: fail_part
    failed_to: errors
routes:
  - {name: paid, when: 'context["custom.kind"] == "pay"', to: [bank]}
send_ports:
  errors: {host: h, adapter: file, endpoint: {directory: /errors}}
  bank:
    host: h
    adapter: file
    endpoint: {directory: /bank}
    steps: [{step: stamp, files: [stamp.txt], with: {text: "${secret:key}", max_bytes: 1KiB}}]
`

// withTrialSteps returns a directory with a deployment, its inputs, and the plugin for its steps.
func withTrialSteps(t *testing.T) map[string]string {
	t.Helper()
	if testing.Short() {
		t.Skip("slow: compiles a plugin")
	}
	return once(t, func() map[string]string {
		dir := t.TempDir()
		installAdapter(t, dir, "trial", "./testdata/trialsteps")
		for name, content := range map[string]string{
			"app.yaml": trialDeployment, "stamp.txt": "stamped", "key": "s3cret\n", "good.csv": "pay,first.xml\npay,second.xml\n",
			"values.yaml": "routes: [{name: from-values, to: [bank]}]",
			"node.yaml":   "node: {name: a, adapter_dirs: [" + dir + "]}\nsecrets: {command_dir: " + filepath.Join(dir, "programs") + "}",
		} {
			write(t, filepath.Join(dir, name), content)
		}
		return map[string]string{"DIR": dir}
	})
}

func TestStepCommands(t *testing.T) {
	dir := withTrialSteps(t)["DIR"]
	for name, test := range map[string]func(*testing.T, stepRunner){
		"list and describe": testStepListAndDescribe, "parts": testTrialOfParts, "whole item fails": testTrialOfFailedItem,
		"partners' text": testTrialOfHostileText, "port": testTrialOfPort, "node file": testTrialWithNodeFile, "invalid input": testTrialOfInvalidInput,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, stepRunner{t, dir})
		})
	}
}

type stepRunner struct {
	t   *testing.T
	dir string
}

// expect runs a command line, in which DIR stands for the directory. A text that starts with "!" must
// not appear in the output.
func (s stepRunner) expect(line, input string, code int, texts ...string) result {
	s.t.Helper()
	r := fairleadIn(s.t, environment{in: strings.NewReader(input)}, strings.Fields(strings.ReplaceAll(line, "DIR", s.dir))...)
	for _, text := range texts {
		if absent, unwanted := strings.CutPrefix(text, "!"); strings.Contains(r.out+r.err, absent) == unwanted {
			s.t.Errorf("%s: want %q in\n%s%s", line, text, r.out, r.err)
		}
	}
	if r.code != code {
		s.t.Fatalf("%s: exit status %d, want %d\n%s%s", line, r.code, code, r.out, r.err)
	}
	return r
}

const trialOfOrders = "test step - -f DIR/app.yaml --adapters DIR --location orders "

func testStepListAndDescribe(_ *testing.T, s stepRunner) {
	s.expect("step list --adapters DIR", "", exitOK, "drop   trial   1.2.3    Drops the message.\nlines ")
	s.expect("step describe stamp --adapters DIR", "", exitOK, "secret", "Text to put first.")
	s.expect("step describe lines --adapters DIR", "", exitOK, "custom.*", "only receive locations")
	s.expect("step describe lines --adapters DIR -o json", "", exitOK, `"splits": true`, `"plugin": "trial"`)
	s.expect("step describe line --adapters DIR", "", exitNotFound, "the installed steps are drop, lines, stamp")
	s.expect("adapter describe trial --adapters DIR", "", exitOK, "STEPS", "Splits lines.", "!SEND PORTS")
}

func testTrialOfParts(t *testing.T, s stepRunner) {
	out := filepath.Join(t.TempDir(), "out")
	input := strings.Repeat("pay,a.xml\n", 7) + "test,b.xml\nother,c.xml\nbroken\n"
	s.expect(trialOfOrders+"--name in.csv", input, exitFailed, "step 1 (lines): messages in 1, out 9, skipped 0, failed parts 1")
	r := s.expect(trialOfOrders+"--name in.csv --show 2 -o json --out-dir "+out, input, exitFailed)
	var report struct {
		Counts, Ports map[string]int
		Outputs       []struct {
			Part                   int
			State, Reason, Preview string
			To, Routes             []string
			Context                map[string]string
		}
	}
	must(json.Unmarshal([]byte(r.out), &report))
	if got, want := string(must2(json.Marshal([]any{report.Counts, report.Ports}))), `[{"dropped":1,"failed":2,"ok":7},{"bank":7,"errors":2}]`; got != want {
		t.Errorf("got the counts %s, want %s", got, want)
	}
	var got []string
	for _, o := range report.Outputs {
		got = append(got, strings.Join(slices.Concat([]string{o.State, o.Preview, o.Reason, o.Context["fairlead.error.position"]}, o.To, o.Routes), "/"))
	}
	want := []string{
		"ok/pay,a.xml///bank/paid", "ok/pay,a.xml///bank/paid", "dropped/test,b.xml/step 2 (drop): not wanted/",
		"failed/other,c.xml/no route matches the message//errors", "failed/broken/step 1 (lines): line 10: has no comma/line 10/errors",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	if files := must2(os.ReadDir(out)); len(files) != 10 || files[0].Name() != "01-a.xml" || string(read(t, filepath.Join(out, "09-failed-c.xml"))) != "other,c.xml" {
		t.Errorf("got the files %v", files)
	}
	s.expect(trialOfOrders+"--out-dir "+out, input, exitInvalid, "is not empty")
}

func testTrialWithNodeFile(_ *testing.T, s stepRunner) {
	s.expect("test step DIR/good.csv -f DIR/app.yaml -c DIR/node.yaml --location orders", "", exitOK, "2 to bank", "custom.commands = "+filepath.Join(s.dir, "programs"))
}

func testTrialOfFailedItem(_ *testing.T, s stepRunner) {
	s.expect(trialOfOrders+"--set receive_locations.orders.on_bad_part=fail_item --set receive_locations.orders.failed_to=", "pay,a\nbroken\n", exitFailed,
		"line 2: has no comma", "would be suspended", "| pay,a\n  | broken\n", "1 output: 0 ok", "!bank")
}

func testTrialOfHostileText(t *testing.T, s stepRunner) {
	const input = "pay,../../\x1b]0;x\a\u009b2J\u202e/CON\npay,\xff\xfe\n"
	for _, format := range []string{"table", "json", "yaml"} {
		base := t.TempDir()
		s.expect(trialOfOrders+"-o "+format+" --out-dir "+filepath.Join(base, "a", "out"), input, exitOK, "!\x1b", "!\a", "!\u009b", "!\xff", "7061792cfffe")
		files := must2(filepath.Glob(filepath.Join(base, "a", "out", "*")))
		if len(files) != 2 || strings.ContainsAny(filepath.Base(files[0]), "\x1b\a\u009b\u202e") || len(must2(os.ReadDir(base))) != 1 {
			t.Errorf("got the files %q", files)
		}
	}
}

func testTrialOfPort(_ *testing.T, s stepRunner) {
	const trial = "test step DIR/good.csv -f DIR/app.yaml -c DIR/node.yaml --port bank "
	s.expect(trial+"--secret key=DIR/key", "", exitOK, "| s3cret|stamped|pay,first.xml", "would be sent to bank")
	s.expect(trial, "", exitInvalid, "step 1 (stamp)", "add --secret key=FILE")
	s.expect(trial+"--secret key=hunter2", "", exitInvalid, "not the value itself", "!hunter2")
}

func testTrialOfInvalidInput(_ *testing.T, s stepRunner) {
	s.expect("test step DIR -f DIR/app.yaml --location orders", "", exitInvalid, "is a directory")
	s.expect("test step - -f - --location orders", "", exitInvalid, "not both")
	s.expect("test step DIR/good.csv -f - --adapters DIR --location orders", strings.Replace(trialDeployment, "[stamp.txt]", "[../stamp.txt]", 1), exitInvalid, "stdin.yaml:20:")
	s.expect("test step DIR/good.csv -f - --adapters DIR --location orders", strings.NewReplacer("files: [stamp.txt], ", "", "step: lines", "step: line").Replace(trialDeployment),
		exitInvalid, "step line not found", "lines")
}
