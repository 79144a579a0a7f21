package bindings

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/config"
)

// rejections holds the validation errors of earlier conversions of the same export.
type rejections map[rejected]string

// rejected is an endpoint's path and the YAML of one of its steps. Without a step it stands for the
// endpoint's other settings, and without either for the whole deployment.
type rejected struct{ endpoint, step string }

// contested takes the place of the step for a location that reads its own output or another's items.
const contested = "contested"

// Checks are the optional parts of validation.
type Checks struct {
	Adapters map[string]config.AdapterFacts
	// Load is as in config.Facts.
	Load func(wanted func(name, path string) bool) (map[string]config.AdapterFacts, error)
	// Step checks a step that has passed validation. files has all files of the deployment.
	Step func(s config.Step, files map[string][]byte) error
}

// ValidatedDeployment is like Deployment, but validates the result. An error blocks the flows that it
// affects. So that the others can be deployed, an invalid step becomes a placeholder, and an
// invalid endpoint is omitted. If the result is still invalid, all flows are blocked.
func (x *Export) ValidatedDeployment(o Options, checks Checks) (*Result, error) {
	const maxRounds = 20
	known, facts := rejections{}, config.Facts{Adapters: checks.Adapters, Load: checks.Load, Partial: o.Name == ""}
	for round := 1; ; round++ {
		fresh, err := read(x.files, x.overrides)
		if err != nil {
			return nil, err
		}
		c := newConverter(fresh, o, known)
		r, err := c.convert()
		if err != nil {
			return nil, err
		}
		var findings config.Findings
		d, err := c.validate(r, facts)
		if err == nil && checks.Step != nil {
			err = checks.steps(d)
		}
		before := len(known)
		if err == nil {
			overlaps, err := c.checkSources(d, checks)
			if err != nil {
				return nil, err
			}
			if len(known) > before {
				continue
			}
			r.addWarnings(slices.Concat(d.Warnings, overlaps))
		}
		if !errors.As(err, &findings) {
			r.Parsed = d
			return r, err
		}
		findings = slices.DeleteFunc(findings, func(f config.Finding) bool { return f.Severity != config.Error })
		if i := slices.IndexFunc(findings, isUnchecked); i >= 0 {
			return nil, fmt.Errorf("validation did not finish: %s; then import again", problemOf(findings[i]))
		}
		if known[rejected{}] != "" {
			r.Errors = strings.Split(findings.Error(), "\n")
			return r, nil
		}
		unplaced := slices.DeleteFunc(slices.Clone(findings), c.reject)
		if len(known) == before || round >= maxRounds {
			known[rejected{}] = problemOf(append(unplaced, findings[0])[0])
		}
	}
}

// addWarnings adds each of the validator's warnings to the flows through its endpoint.
func (r *Result) addWarnings(warnings config.Findings) {
	byEndpoint := map[string][]string{}
	for _, f := range warnings {
		if found := findingPath.FindStringSubmatch(f.Path); found != nil {
			byEndpoint[found[1]] = append(byEndpoint[found[1]], found[1]+": "+problemOf(f))
		}
	}
	for i := range r.Flows {
		flow := &r.Flows[i]
		all := slices.Concat(flow.Warnings, byEndpoint["receive_locations."+flow.Location])
		for _, port := range flow.Ports {
			all = append(all, byEndpoint["send_ports."+port]...)
		}
		flow.Warnings = firstOfFlow(all)
		flow.Truncated = flow.Truncated || len(all) > maxPerFlow
	}
}

// isUnchecked reports whether an adapter crashed or timed out, which says nothing about the endpoint.
func isUnchecked(f config.Finding) bool {
	return strings.Contains(f.Problem, "could not check its properties") || strings.Contains(f.Problem, context.DeadlineExceeded.Error())
}

// validate returns the deployment with BizTalk's addresses.
func (c *converter) validate(r *Result, facts config.Facts) (*config.Deployment, error) {
	facts.Files = func(_, path string) ([]byte, error) {
		if data, ok := r.Files[path]; ok {
			return data, nil
		}
		return readMapFile(c.options.Files, path)
	}
	d, err := config.ParseDeployment(AppFile, []byte(r.Deployment), facts)
	if err != nil || !c.isApplication() {
		return d, err
	}
	m, err := config.Merge([]config.Part{{Name: AppFile, Data: []byte(r.Deployment)}, {Name: ValuesFile, Data: []byte(r.Values), Overlay: true}}, nil)
	if err != nil {
		return nil, err
	}
	return config.ParseDeployment(m.Name, m.Data, facts)
}

func (checks Checks) steps(d *config.Deployment) error {
	var findings config.Findings
	check := func(path string, steps []config.Step) {
		for i, s := range steps {
			if err := checks.Step(s, d.Files); err != nil {
				findings = append(findings, config.Finding{Severity: config.Error, File: AppFile, Path: fmt.Sprintf("%s[%d]", path, i), Problem: err.Error()})
			}
		}
	}
	for name, l := range d.ReceiveLocations {
		check("receive_locations."+name+".steps", l.Steps)
	}
	for name, p := range d.SendPorts {
		check("send_ports."+name+".steps", p.Steps)
		check("send_ports."+name+".response_steps", p.ResponseSteps)
	}
	if len(findings) > 0 {
		return findings
	}
	return nil
}

var findingPath = regexp.MustCompile(`^((?:receive_locations|send_ports)\.[a-z0-9-]+)(?:\.steps\[(\d+)\])?\.?`)

func problemOf(f config.Finding) string {
	text := strings.TrimPrefix(findingPath.ReplaceAllString(f.Path, "")+": "+f.Problem, ": ")
	return oneLine(strings.TrimSuffix(text+"; "+f.Remedy, "; "))
}

// paths returns the endpoints of the export by their paths in the deployment, without backups.
func (x *Export) paths() map[string]*endpoint {
	all := map[string]*endpoint{}
	for _, l := range x.locations {
		all["receive_locations."+l.name] = &l.endpoint
	}
	for _, p := range x.ports {
		all["send_ports."+p.name] = &p.endpoint
	}
	return all
}

// reject records a finding, and reports whether it belongs to an endpoint.
func (c *converter) reject(f config.Finding) bool {
	found := findingPath.FindStringSubmatch(f.Path)
	if found == nil {
		return false
	}
	owner, written := c.ownerOf(found[1])
	if written == nil {
		return false
	}
	key := rejected{endpoint: owner}
	steps, _ := written.section.value("steps").([]*section)
	if i, err := strconv.Atoi(found[2]); err == nil && i < len(steps) {
		key.step = stepText(steps[i])
	}
	if strings.HasPrefix(f.Problem, "is the same source as") {
		key.step = contested // the location stays in the file, so that checkSources blocks its rival too
	}
	if c.rejections[key] == "" {
		c.rejections[key] = problemOf(f)
	}
	return true
}

// ownerOf returns the endpoint at a path. For a backup or archive, owner is the path of the endpoint
// that it belongs to.
func (c *converter) ownerOf(path string) (owner string, written *endpoint) {
	for _, p := range c.ports {
		if backup := p.backup(); backup != nil && path == "send_ports."+backup.name {
			return "send_ports." + p.name, &backup.endpoint
		}
	}
	all := c.x.paths()
	for owner, e := range all {
		for _, archive := range e.archives {
			if path == "send_ports."+archive.name {
				return owner, &archive.endpoint
			}
		}
	}
	return path, all[path]
}

func stepText(s *section) string {
	text, _ := s.document(nil) // the whole deployment would fail too
	return strings.TrimSpace(text)
}

func (c *converter) blockRejectedEndpoints() {
	all := c.x.paths()
	for _, path := range slices.Sorted(maps.Keys(all)) {
		if e, problem := all[path], c.rejections[rejected{endpoint: path}]; problem != "" {
			e.skipFor(causeInvalid.of(e.of), "correct it in the bindings, or add it by hand, because it fails validation: "+problem)
		}
		if e, problem := all[path], c.rejections[rejected{path, contested}]; problem != "" {
			e.block(causeInvalid.of(e.of), e.at, "%s", problem)
		}
	}
	if problem := c.rejections[rejected{}]; problem != "" {
		for _, l := range c.x.locations {
			l.block(causeInvalid.of(AppFile), l.at, "the deployment fails validation: %s", problem)
		}
	}
}

func (c *converter) blockRejectedSteps() {
	if len(c.rejections) == 0 {
		return
	}
	all := c.x.paths()
	for _, path := range slices.Sorted(maps.Keys(all)) {
		e := all[path]
		c.blockStepsOf(path, e)
		for _, archive := range e.archives {
			c.blockStepsOf(path, &archive.endpoint)
		}
	}
}

func (c *converter) blockStepsOf(owner string, e *endpoint) {
	e.steps = slices.Clone(e.steps) // archives share them
	for i, s := range e.steps {
		problem := c.rejections[rejected{owner, stepText(s)}]
		if problem == "" {
			continue
		}
		why := causeInvalid.of(e.of)
		if files, _ := s.value("files").([]string); len(files) > 0 {
			why = causeInvalid.of(files[0])
		}
		e.blockSteps(why, e.at, "its %s step fails validation: %s", s.value("step"), problem)
		e.steps[i] = stepToSupply(fmt.Sprintf("a valid %s step", s.value("step")))
		for line := range strings.Lines(stepText(s)) {
			e.steps[i].head = append(e.steps[i].head, "  "+line)
		}
	}
}
