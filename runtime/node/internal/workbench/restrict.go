package workbench

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/control/stepconfig"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

// keySteps use their secrets as keys or logins, and never write them.
var keySteps = []string{"pgp", "mime", "registry"}

// stepsOf returns an application's lists of steps, by their paths in its file.
func stepsOf(d *config.Deployment) map[[3]string][]config.Step {
	all := map[[3]string][]config.Step{}
	for name, l := range d.ReceiveLocations {
		all[[3]string{"receive_locations", name, "steps"}] = l.Steps
	}
	for name, p := range d.SendPorts {
		all[[3]string{"send_ports", name, "steps"}] = p.Steps
		all[[3]string{"send_ports", name, "response_steps"}] = p.ResponseSteps
	}
	return all
}

// restrict limits the memory of a draft's steps, and takes their secrets away. Masking their output would
// not do, because a program can encode a secret in any way. Only key steps that are deployed with the same
// settings keep theirs. It returns warnings by the paths of the steps.
func restrict(d, running *config.Deployment) map[[3]string][]string {
	trusted := map[string]bool{}
	for _, steps := range stepsOf(running) {
		for _, s := range steps {
			if slices.Contains(keySteps, s.Step) {
				trusted[identityOf(s, running)] = true
			}
		}
	}
	warnings := map[[3]string][]string{}
	for path, steps := range stepsOf(d) {
		for i, s := range steps {
			references := config.ReferencesIn(s.With)
			if len(references) > 0 && !trusted[identityOf(s, d)] {
				withhold(s.With)
				warnings[path] = append(warnings[path], fmt.Sprintf("step %d (%s) of %s gets %s instead of %s, so a real run may differ",
					i+1, s.Step, path[1], credential.Mask, strings.Join(references, ", ")))
			}
			if limit, _ := strconv.ParseFloat(fmt.Sprint(s.With["max_memory"]), 64); limit > maxMemory {
				s.With["max_memory"] = maxMemory
			}
		}
	}
	return warnings
}

// identityOf is equal for steps that have the same settings, files and plugin.
func identityOf(s config.Step, in *config.Deployment) string {
	plugin := in.StepAdapters[s.Step]
	return fmt.Sprintln(stepconfig.ID([]config.Step{s}, in.Files), plugin, in.Adapters[plugin].SHA256)
}

// referenceOrEscape also matches $${, so that the text after it is not taken for a reference.
var referenceOrEscape = regexp.MustCompile(`\$\$\{|\$\{[^}]*\}`)

// withhold replaces the references in a value. It changes maps and lists in place.
func withhold(value any) any {
	switch v := value.(type) {
	case map[string]any:
		for key := range v {
			v[key] = withhold(v[key])
		}
	case []any:
		for i := range v {
			v[i] = withhold(v[i])
		}
	case string:
		return referenceOrEscape.ReplaceAllStringFunc(v, func(match string) string {
			if match == "$${" {
				return match
			}
			return credential.Mask
		})
	}
	return value
}

// checkLinks refuses a path that a link takes out of the granted directories, as a host would.
func (b *Bench) checkLinks(ctx context.Context, d *config.Deployment, binaries []handler.Binary) error {
	granted := b.cfg.Grants.GrantedTo(d.ApplicationName())
	for _, steps := range stepsOf(d) {
		for _, s := range steps {
			_, described, _ := handler.LookupStep(binaries, s.Step) // the run reports a missing step
			if _, err := granted.Confinement(described.GetSchema(), s.With).Check(ctx, b.cfg.Resolver); err != nil {
				return err
			}
		}
	}
	return nil
}
