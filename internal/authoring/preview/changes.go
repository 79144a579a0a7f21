package preview

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/contract/defaults"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// The manual is the only list of changes. A table row that concerns certain endpoints ends with a
// comment that selects them:
//
//	| SQL cursors | They wait for open transactions. <!-- {in: 0.5, location: [sql], with: [cursor]} --> |

// selector is that comment.
type selector struct {
	// In is the release that made the change.
	In Release
	// From is the first release that had the old behavior, unless all earlier releases had it.
	From Release
	// Location, Port and Step name adapters or steps. "any" stands for all.
	Location, Port, Step []string
	// Defaults requires one of these versions of the defaults.
	Defaults []string
	// With requires one of these settings, with another value than the defaults line fills in.
	// Without requires that none of them is set, whether by the file or by that line.
	With, Without []string
	// Where requires that each setting starts with one of its texts, such as "true".
	Where map[string][]string
	// Containing requires a text in the value of a setting. Commas separate alternatives.
	Containing string
	// Beside requires that the application also has one of these steps.
	Beside []string
	// Or selects further endpoints.
	Or []selector
}

// appliesTo reports whether the change can affect an application that is upgraded from a release.
func (s selector) appliesTo(parts []part, from Release) bool {
	if !from.Before(s.In) || from.Before(s.From) {
		return false
	}
	return len(s.Beside) == 0 || slices.ContainsFunc(parts, selector{Step: s.Beside}.selects)
}

func (s selector) selects(p part) bool {
	names := map[string][]string{location: s.Location, port: s.Port, step: s.Step}[p.kind]
	isSet := func(key string) bool { return p.value(key) != nil }
	isChosen := func(key string) bool { return isSet(key) && fmt.Sprint(p.value(key)) != fmt.Sprint(p.filledIn[key]) }
	switch {
	case slices.ContainsFunc(s.Or, func(other selector) bool { return other.selects(p) }):
		return true
	case !slices.Contains(names, p.name) && !slices.Contains(names, "any"):
		return false
	case len(s.Defaults) > 0 && !slices.Contains(s.Defaults, p.defaults):
		return false
	case len(s.With) > 0 && !slices.ContainsFunc(s.With, isChosen):
		return false
	case slices.ContainsFunc(s.Without, isSet):
		return false
	}
	for key, starts := range s.Where {
		if !p.mayStartWith(key, starts) {
			return false
		}
	}
	settings := fmt.Sprint(p.settings)
	return slices.ContainsFunc(strings.Split(s.Containing, ","), func(text string) bool { return strings.Contains(settings, text) })
}

// value returns a setting, or nil if it is absent or turned off.
func (p part) value(key string) any {
	value := p.settings[key]
	if value == nil {
		value = p.keys[key]
	}
	if value == false {
		return nil
	}
	return value
}

// mayStartWith is also true for a reference, such as a secret, whose value only the nodes know.
func (p part) mayStartWith(key string, starts []string) bool {
	value := fmt.Sprint(p.value(key))
	hasPrefix := func(start string) bool { return strings.HasPrefix(value, start) }
	return hasPrefix("${") || slices.ContainsFunc(starts, hasPrefix)
}

// Change is a row of the manual, together with the endpoints that it can affect.
type Change struct {
	Subject   string   `json:"subject"`
	Text      string   `json:"text"`
	Endpoints []string `json:"endpoints"`
	// IsStep means that the user may have to act.
	IsStep bool `json:"-"`
}

// Changes returns the rows of a page that can affect a deployment on the given release.
func Changes(page string, d *config.Deployment, adapters map[string]config.AdapterFacts, from Release) (all []Change, err error) {
	rows, err := rowsOf(page)
	if err != nil {
		return nil, err
	}
	parts := partsOf(d, adapters)
	if err := markFilledIn(parts, cmp.Or(d.Defaults, defaults.Implied)); err != nil {
		return nil, err
	}
	if err := removeDefaults(parts); err != nil {
		return nil, err
	}
	for _, r := range rows {
		if !r.appliesTo(parts, from) {
			continue
		}
		var endpoints []string
		for _, p := range parts {
			if r.selects(p) {
				endpoints = append(endpoints, p.endpoint)
			}
		}
		if len(endpoints) > 0 {
			all = append(all, Change{r.subject, r.text, slices.Compact(endpoints), r.isStep})
		}
	}
	return all, nil
}

// markFilledIn tells the parts their version of the defaults, and the values that it stands for.
func markFilledIn(parts []part, version string) error {
	own, err := ownTables()
	if err != nil {
		return err
	}
	for i := range parts {
		p := &parts[i]
		p.defaults = version
		p.filledIn = own[p.kind].Apply(version, defaults.Of(p.schema).Missing(version, nil))
	}
	return nil
}

// removeDefaults removes the keys that have their default value, because parsing fills those in.
func removeDefaults(parts []part) error {
	data, err := config.DeploymentSchema()
	if err != nil {
		return err
	}
	type entry struct {
		Properties map[string]struct{ Default any }
	}
	var schema struct {
		Properties struct {
			Locations struct{ AdditionalProperties entry } `json:"receive_locations"`
			Ports     struct{ AdditionalProperties entry } `json:"send_ports"`
		}
	}
	if err := json.Unmarshal(data, &schema); err != nil {
		return fmt.Errorf("read the deployment schema: %w", err)
	}
	entries := map[string]entry{location: schema.Properties.Locations.AdditionalProperties, port: schema.Properties.Ports.AdditionalProperties}
	for _, p := range parts {
		maps.DeleteFunc(p.keys, func(key string, value any) bool {
			return reflect.DeepEqual(value, entries[p.kind].Properties[key].Default)
		})
	}
	return nil
}

type row struct {
	selector
	subject, text string
	isStep        bool
}

var (
	selectedRow = regexp.MustCompile(`(?m)^\| (.+?) \| (.+) <!-- (.+) --> \|\r?$`)
	link        = regexp.MustCompile(`\[([^\]]+)\]\([^)]+\)`)
)

func rowsOf(page string) (all []row, err error) {
	for _, cells := range selectedRow.FindAllStringSubmatch(link.ReplaceAllString(page, "$1"), -1) {
		// A required step has a third column, with the consequence of skipping it.
		r := row{subject: cells[1], text: strings.Replace(cells[2], " | ", " Otherwise: ", 1)}
		r.isStep = strings.Contains(cells[2], " | ")
		decoder := yaml.NewDecoder(strings.NewReader(cells[3]))
		decoder.KnownFields(true)
		if err := decoder.Decode(&r.selector); err != nil {
			return nil, fmt.Errorf("read the manual's row %q: %w", r.subject, err)
		}
		all = append(all, r)
	}
	return all, nil
}
