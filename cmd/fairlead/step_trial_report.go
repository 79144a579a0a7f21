package main

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/control/steptrial"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
)

// trialReport is the output of `test step`.
type trialReport struct {
	Name     string   `json:"name"`
	Side     string   `json:"side"`
	Steps    []string `json:"steps"`
	Warnings []string `json:"warnings"`
	// Outputs has the first outputs of each state. Counts and Ports cover all of them.
	Outputs []shownOutput  `json:"outputs"`
	Counts  map[string]int `json:"counts"`
	Ports   map[string]int `json:"ports"`
	// StepCounts has the records that each step read, wrote and skipped.
	StepCounts []pipeline.Counts `json:"step_counts,omitempty"`
	// StepOutputs has the first outputs of each step and state, with --each-step.
	StepOutputs []shownOutput `json:"step_outputs,omitempty"`
	// FailedInput is the input of the step that failed the whole message.
	FailedInput *shownOutput `json:"failed_input,omitempty"`
	// Dir is the directory with all outputs, if one was requested.
	Dir string `json:"dir,omitempty"`

	show, preview int
	root          *os.Root
	observed      map[stepState]int
}

type stepState struct {
	step  int
	state string
}

type shownOutput struct {
	*steptrial.Output

	// Preview is the start of the content. It is in hexadecimal if Binary is set.
	Preview   string `json:"preview"`
	Binary    bool   `json:"binary"`
	Truncated bool   `json:"truncated"`
	File      string `json:"file,omitempty"`
	// Record is the start of the record that the error names, which may be far beyond the preview.
	Record string `json:"failed_record,omitempty"`
}

func newTrialReport(t *stepTrial, cfg steptrial.Config) *trialReport {
	r := &trialReport{
		Name: t.port, Side: portSide, Steps: []string{}, observed: map[stepState]int{}, Outputs: []shownOutput{}, Ports: map[string]int{},
		Counts: map[string]int{steptrial.OK: 0, steptrial.Dropped: 0, steptrial.Failed: 0}, Dir: t.out, show: t.show, preview: t.preview,
	}
	steps := cfg.Deployment.SendPorts[t.port].Steps
	if t.location != "" {
		r.Name, r.Side, steps = t.location, locationSide, cfg.Deployment.ReceiveLocations[t.location].Steps
	}
	for _, s := range steps {
		r.Steps = append(r.Steps, s.Step)
	}
	return r
}

func (r *trialReport) addIntermediate(o *steptrial.Output) error {
	kind := stepState{o.Step, o.State}
	r.observed[kind]++
	if r.observed[kind] > r.show {
		return nil
	}
	shown := shownOutput{Output: o}
	err := shown.readPreview(r.preview)
	r.StepOutputs = append(r.StepOutputs, shown)
	return err
}

// addFailedInput omits the input of the first step, which the failed output already shows.
func (r *trialReport) addFailedInput(o *steptrial.Output) error {
	if o == nil || o.Step == 1 {
		return nil
	}
	r.FailedInput = &shownOutput{Output: o}
	return r.FailedInput.readPreview(r.preview)
}

func (r *trialReport) add(o *steptrial.Output) error {
	r.Counts[o.State]++
	for _, port := range o.To {
		r.Ports[port]++
	}
	shown := shownOutput{Output: o}
	if r.root != nil {
		shown.File = filepath.Join(r.Dir, o.SafeName())
		if err := r.save(o); err != nil {
			return fmt.Errorf("write %s: %w", shown.File, err)
		}
	}
	if r.Counts[o.State] > r.show {
		return nil
	}
	shown.Record = excerptOf(o.FailedRecord(), r.preview)
	err := shown.readPreview(r.preview)
	r.Outputs = append(r.Outputs, shown)
	return errors.Join(err, r.addFailedInput(o.FailedInput))
}

func excerptOf(text string, limit int) string {
	if limit <= 0 {
		return ""
	}
	if len(text) > limit {
		text = text[:limit] + "…"
	}
	return strings.ToValidUTF8(text, "")
}

func (r *trialReport) save(o *steptrial.Output) error {
	from, err := o.Open()
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := r.root.OpenFile(o.SafeName(), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(to, from)
	return errors.Join(err, to.Close())
}

func (o *shownOutput) readPreview(limit int) error {
	const maxBinaryBytes = 32
	from, err := o.Open()
	if err != nil {
		return err
	}
	defer from.Close()
	start, err := io.ReadAll(io.LimitReader(from, int64(limit)))
	text := start
	for int64(len(start)) < o.Size && len(start)-len(text) < utf8.UTFMax-1 && !utf8.Valid(text) {
		text = text[:len(text)-1] // the limit may have cut a character
	}
	o.Preview = string(text)
	if o.Binary = !utf8.Valid(text) || bytes.IndexByte(text, 0) >= 0; o.Binary {
		text = start[:min(len(start), maxBinaryBytes)]
		o.Preview = hex.EncodeToString(text)
	}
	o.Truncated = int64(len(text)) < o.Size
	return err
}

func (r *trialReport) render(p *page) {
	if len(r.Steps) == 0 {
		p.linef(warn, "%s %s has no steps", r.Side, r.Name)
	} else {
		p.linef(bold, "%s %s: %s", r.Side, r.Name, strings.Join(r.Steps, ", "))
	}
	for _, w := range r.Warnings {
		p.linef(warn, "warning: %s", w)
	}
	for _, o := range r.StepOutputs {
		r.renderAtStep(p, "after", &o)
		if o.State != steptrial.OK {
			p.linef(warn, "  %s: %s", o.State, o.Reason)
		}
	}
	for _, o := range r.Outputs {
		p.linef(plain, "")
		o.render(p)
		o.renderRecord(p)
	}
	if r.FailedInput != nil {
		r.renderAtStep(p, "input of", r.FailedInput)
	}
	p.linef(plain, "")
	for _, counts := range r.StepCounts {
		p.linef(plain, "%s", counts)
	}
	r.renderSummary(p)
}

func (r *trialReport) renderAtStep(p *page, relation string, o *shownOutput) {
	title := fmt.Sprintf("%s step %d (%s)", relation, o.Step, r.Steps[o.Step-1])
	if o.Parts > 0 {
		title += fmt.Sprintf(", part %d of %d", o.Part, o.Parts)
	}
	p.linef(plain, "")
	o.renderTitle(p, title)
	o.renderContext(p)
	o.renderPreview(p)
}

func (r *trialReport) renderSummary(p *page) {
	ok, dropped, failed := r.Counts[steptrial.OK], r.Counts[steptrial.Dropped], r.Counts[steptrial.Failed]
	total, s := ok+dropped+failed, good
	if failed > 0 {
		s = bad
	}
	p.linef(s, "%s: %d ok, %d dropped, %d failed", plural(total, "output"), ok, dropped, failed)
	for _, port := range slices.Sorted(maps.Keys(r.Ports)) {
		p.linef(plain, "  %d to %s", r.Ports[port], port)
	}
	if r.Dir != "" {
		p.linef(plain, "All outputs are in %s", r.Dir)
	} else if hidden := total - len(r.Outputs); hidden > 0 {
		p.linef(dim, "%d not shown; use --show, or --out-dir to get all of them", hidden)
	}
}

func (o *shownOutput) render(p *page) {
	title := "output"
	if o.Parts > 0 {
		title = fmt.Sprintf("part %d of %d", o.Part, o.Parts)
	}
	o.renderTitle(p, title)
	to := strings.Join(o.To, ", ")
	switch {
	case o.State == steptrial.Dropped:
		p.linef(warn, "  dropped: %s", o.Reason)
	case o.State == steptrial.Failed && to == "":
		p.linef(bad, "  failed: %s", o.Reason)
		p.linef(bad, "  would be suspended")
	case o.State == steptrial.Failed:
		p.linef(bad, "  failed: %s", o.Reason)
		p.linef(warn, "  would be sent to %s (failed_to)", to)
	case len(o.Routes) > 0:
		p.linef(good, "  would be sent to %s (matches %s)", to, strings.Join(o.Routes, ", "))
	default:
		p.linef(good, "  would be sent to %s", to)
	}
	o.renderContext(p)
	o.renderPreview(p)
}

func (o *shownOutput) renderTitle(p *page, title string) {
	p.linef(bold, "%s: %s (%s)", title, o.Name, strings.TrimSuffix(humanize.Bytes(float64(o.Size))+", "+o.ContentType, ", "))
}

// routineProperties differ in every run or repeat the title, so only -o wide shows them.
var routineProperties = []string{"fairlead.id", "fairlead.received_at", itemcontext.ParentID, itemcontext.Part, itemcontext.Parts, itemcontext.Filename}

func (o *shownOutput) renderContext(p *page) {
	for _, name := range slices.Sorted(maps.Keys(o.Context)) {
		if p.wide || !slices.Contains(routineProperties, name) {
			p.linef(plain, "  %s = %s", name, p.fit(o.Context[name], 200))
		}
	}
}

func (o *shownOutput) renderPreview(p *page) {
	if o.Preview == "" {
		return
	}
	text := strings.TrimPrefix(o.Preview, "\ufeff")
	if o.Binary {
		text = "not UTF-8 text: " + text
	}
	if text = strings.TrimRight(text, "\r\n"); o.Truncated {
		text += "…"
	}
	renderContent(p, text)
}

func (o *shownOutput) renderRecord(p *page) {
	if o.Record != "" {
		p.linef(warn, "  failed record:")
		renderContent(p, o.Record)
	}
}

func renderContent(p *page, text string) {
	for line := range strings.Lines(text) {
		p.linef(dim, "  | %s", strings.TrimRight(line, "\r\n"))
	}
}
