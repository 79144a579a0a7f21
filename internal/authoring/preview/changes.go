package preview

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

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
	// Location, Port and Step name adapters or steps. "any" stands for all.
	Location, Port, Step []string
	// With requires one of these settings, and Without requires that none of them is set.
	With, Without []string
	// Containing requires a text in the value of a setting. Commas separate alternatives.
	Containing string
}

func (s selector) selects(p part) bool {
	names := map[string][]string{location: s.Location, port: s.Port, step: s.Step}[p.kind]
	isSet := func(key string) bool { return p.settings[key] != nil || p.keys[key] != nil }
	switch {
	case !slices.Contains(names, p.name) && !slices.Contains(names, "any"):
		return false
	case len(s.With) > 0 && !slices.ContainsFunc(s.With, isSet):
		return false
	case slices.ContainsFunc(s.Without, isSet):
		return false
	}
	settings := fmt.Sprint(p.settings)
	return slices.ContainsFunc(strings.Split(s.Containing, ","), func(text string) bool { return strings.Contains(settings, text) })
}

// Change is a row of the manual, together with the endpoints that it can affect.
type Change struct {
	Subject   string   `json:"subject"`
	Text      string   `json:"text"`
	Endpoints []string `json:"endpoints"`
}

// Changes returns the rows of a page that can affect a deployment on the given release.
func Changes(page string, d *config.Deployment, from Release) (all []Change, err error) {
	rows, err := rowsOf(page)
	if err != nil {
		return nil, err
	}
	parts := partsOf(d, nil)
	for _, r := range rows {
		var endpoints []string
		for _, p := range parts {
			if from.Before(r.In) && r.selects(p) {
				endpoints = append(endpoints, p.endpoint)
			}
		}
		if len(endpoints) > 0 {
			all = append(all, Change{r.subject, r.text, slices.Compact(endpoints)})
		}
	}
	return all, nil
}

type row struct {
	selector
	subject, text string
}

var (
	selectedRow = regexp.MustCompile(`(?m)^\| (.+?) \| (.+) <!-- (.+) --> \|\r?$`)
	link        = regexp.MustCompile(`\[([^\]]+)\]\([^)]+\)`)
)

func rowsOf(page string) (all []row, err error) {
	for _, cells := range selectedRow.FindAllStringSubmatch(link.ReplaceAllString(page, "$1"), -1) {
		// A required step has a third column, with the consequence of skipping it.
		r := row{subject: cells[1], text: strings.Replace(cells[2], " | ", " Otherwise: ", 1)}
		decoder := yaml.NewDecoder(strings.NewReader(cells[3]))
		decoder.KnownFields(true)
		if err := decoder.Decode(&r.selector); err != nil {
			return nil, fmt.Errorf("read the manual's row %q: %w", r.subject, err)
		}
		all = append(all, r)
	}
	return all, nil
}
