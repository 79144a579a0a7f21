package flowtest

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/control/flowtest/internal/canonical"
)

// Imported is the tests that were generated from a [Capture].
type Imported struct {
	Tests []Result `json:"tests"`
	// Unmatched lists the captured outputs that no input accounts for.
	Unmatched []string `json:"unmatched_outputs"`
	// WithoutOutput lists the inputs for which no captured output was found.
	WithoutOutput []string `json:"inputs_without_output"`
	// Files are relative to the application's tests directory.
	Files map[string][]byte `json:"-"`
}

// UnmatchedTest returns the test that holds unmatched outputs. It has no input, so it fails until
// the user has accounted for them.
func UnmatchedTest(prefix string) string { return prefix + ".unmatched" }

// draft is a test whose expected files are not known yet.
type draft struct {
	testCase
	input   *capturedFile
	got     *outputs
	actuals []*actual
}

// Import generates a test for each captured input. The application's own outputs serve only to find
// out which captured files belong to which input; all expected content comes from the capture.
func (r *Runner) Import(ctx context.Context, prefix string, capture Capture) (*Imported, error) {
	base := testCase{Settings: Settings{Content: Canonical, Ignore: capture.Ignore, IgnorePorts: capture.IgnorePorts, Captured: true}}
	inputs, err := readFolders(capture.Received, "receive location", r.locations())
	if err != nil {
		return nil, err
	}
	compared := slices.DeleteFunc(slices.Sorted(maps.Keys(r.cfg.Deployment.SendPorts)), base.ignores)
	sent, err := readFolders(capture.Sent, "send port", compared)
	if err != nil {
		return nil, err
	}
	if base.ignored, err = canonical.Ignore(base.Ignore); err != nil {
		return nil, err
	}
	drafts, actuals, err := r.drafts(ctx, base, inputs)
	if err != nil {
		return nil, err
	}
	for _, f := range sent {
		f.form = base.form(f.data)
	}
	pairOutputs(actuals, sent)
	result, unmatched := &Imported{Unmatched: []string{}, WithoutOutput: []string{}, Files: map[string][]byte{}}, newOutputs()
	for _, f := range slices.DeleteFunc(sent, func(f *capturedFile) bool { return f.paired }) {
		result.Unmatched = append(result.Unmatched, f.path)
		if err := unmatched.add(f.endpoints[0]+"/"+f.name, bytes.NewReader(f.data)); err != nil {
			return nil, err
		}
	}
	result.addExpected(UnmatchedTest(prefix), unmatched)
	for _, d := range drafts {
		if err := r.finish(d, result.testName(prefix, d), result); err != nil {
			return nil, err
		}
	}
	return result, nil
}

// drafts runs every input.
func (r *Runner) drafts(ctx context.Context, base testCase, inputs []*capturedFile) (drafts []*draft, actuals []*actual, err error) {
	size := 0
	for _, input := range inputs {
		if len(input.endpoints) > 1 {
			return nil, nil, fmt.Errorf("%s is an input of %s; give each location its own folder", input.path, strings.Join(input.endpoints, " and "))
		}
		d := &draft{testCase: base, input: input, got: newOutputs()}
		d.Location = input.endpoints[0]
		if err := r.receive(ctx, d.testCase, input.path, messageID(1), d.got); err != nil {
			return nil, nil, fmt.Errorf("%s: %w", input.path, err)
		}
		if size += d.got.size; size > maxBytes {
			return nil, nil, errCaptureTooLarge
		}
		for _, file := range slices.Sorted(maps.Keys(d.got.files)) {
			port, name, _ := strings.Cut(file, "/")
			d.actuals = append(d.actuals, &actual{port: port, name: name, form: d.form(d.got.files[file])})
		}
		drafts, actuals = append(drafts, d), append(actuals, d.actuals...)
	}
	return drafts, actuals, nil
}

func (c testCase) form(data []byte) string {
	if form, err := canonical.Form(data, c.ignored); err == nil {
		return string(form)
	}
	return string(data)
}

// finish adds a test's files and its result.
func (r *Runner) finish(d *draft, name string, result *Imported) error {
	if !slices.ContainsFunc(d.actuals, r.comparesName) {
		d.Names = Any
	}
	want, origins := newOutputs(), ""
	for _, a := range d.actuals {
		file, content := a.port+"/"+a.name, []byte{}
		if f := a.counterpart; f != nil {
			if content = f.data; d.Names == Any || r.comparesName(a) {
				file = a.port + "/" + f.name
			}
			origins += fmt.Sprintf("# Captured at %s: %q\n", a.port, f.name)
		} else if !(output{path: file}).isReason() || len(result.Unmatched) > 0 {
			// A message is expected to be suspended or dropped only if no captured file can be its output.
			continue
		}
		if err := want.add(file, bytes.NewReader(content)); err != nil {
			return err
		}
	}
	if origins == "" {
		result.WithoutOutput = append(result.WithoutOutput, d.input.path)
	}
	settings, err := yaml.Marshal(d.Settings)
	result.Files[path.Join(name, SettingsFile)] = append([]byte(origins), settings...)
	result.Files[path.Join(name, InputDir, path.Base(d.input.name))] = d.input.data
	result.addExpected(name, want)
	test := Result{Name: name, State: Passed, Outputs: slices.Sorted(maps.Keys(d.got.files)), Problems: d.compare(want, d.got)}
	if len(test.Problems) > 0 {
		test.State = Failed
	}
	result.Tests = append(result.Tests, test)
	return err
}

var (
	guid          = regexp.MustCompile(`(?i)[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
	idOrTime      = regexp.MustCompile(`\{\{\s*(now\b|fairlead\.(id|parent_id|received_at))`)
	notInTestName = regexp.MustCompile(`[^a-z0-9]+`)
)

// comparesName reports whether both systems should have given an output the same name.
func (r *Runner) comparesName(a *actual) bool {
	p := r.cfg.Deployment.SendPorts[a.port]
	return a.counterpart != nil && !guid.MatchString(a.counterpart.name) && r.nameTemplate(a.port) != "" &&
		!idOrTime.MatchString(fmt.Sprint(r.nameTemplate(a.port), p.Endpoint["directory"]))
}

func (i *Imported) addExpected(test string, want *outputs) {
	for file, data := range want.files {
		i.Files[test+"/"+ExpectedDir+"/"+file] = data
	}
}

func (i *Imported) testName(prefix string, d *draft) string {
	stem := notInTestName.ReplaceAllString(strings.ToLower(strings.TrimSuffix(d.input.name, path.Ext(d.input.name))), "-")
	base := strings.TrimRight(prefix+"-"+strings.TrimLeft(stem[:min(len(stem), 60)], "-"), "-")
	name := base
	for n := 2; i.Files[path.Join(name, SettingsFile)] != nil; n++ {
		name = fmt.Sprint(base, "-", n)
	}
	return name
}
