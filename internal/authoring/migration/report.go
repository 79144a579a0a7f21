// Package migration writes an imported BizTalk application to a directory, with a report of its flows.
package migration

import (
	"bytes"
	_ "embed" // for the page
	"html/template"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/authoring/bindings"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
	"github.com/fairlead-io/fairlead/internal/steps/stylesheet"
)

// Report is the outcome of an import.
type Report struct {
	Application string `json:"application"`
	*bindings.Result
	// Grants are those that the application needs with BizTalk's addresses.
	Grants []string `json:"grants"`
	// Problems lists the parts of the input that were not used.
	Problems []string `json:"problems"`
}

// Setup returns the commands that prepare a cluster for the application.
func (r *Report) Setup() (commands []string) {
	if slices.ContainsFunc(r.Grants, func(g string) bool { return strings.HasPrefix(g, "queue:") }) {
		commands = append(commands, "fairlead cluster set queue_server.enabled=true")
	}
	if r.runsScripts() {
		commands = append(commands, "mkdir -p /etc/fairlead/commands/"+stylesheet.Permission+"   # in secrets.command_dir, on every member")
	}
	for _, s := range r.Secrets {
		commands = append(commands, "fairlead secret set "+s.Name)
	}
	return commands
}

func (r *Report) runsScripts() bool {
	return slices.Contains(r.Grants, "command:"+stylesheet.Permission)
}

// GrantCommand returns the lines of the command that adds the grants.
func (r *Report) GrantCommand() []string {
	if len(r.Grants) == 0 {
		return nil
	}
	lines := []string{"fairlead grant add " + r.Application}
	for i, grant := range r.Grants {
		lines[i] += ` \`
		lines = append(lines, "  "+humanize.ShellWord(grant))
	}
	return lines
}

// Unreached returns the send ports that are part of no flow.
func (r *Report) Unreached() []bindings.Endpoint {
	return slices.DeleteFunc(slices.Clone(r.Endpoints), func(e bindings.Endpoint) bool { return !e.Unreached })
}

// BlockersOf returns the blockers of one kind. Those that free the most flows come first.
func (r *Report) BlockersOf(kind string) []bindings.Blocker {
	found := slices.DeleteFunc(slices.Clone(r.Blockers), func(b bindings.Blocker) bool { return b.Kind != kind })
	slices.SortStableFunc(found, func(a, b bindings.Blocker) int { return b.Frees - a.Frees })
	return found
}

// NoteGroup is the notes that have the same text.
type NoteGroup struct {
	Text  string
	Notes []bindings.Note
}

// GroupNotes groups the notes that block a flow, or else those that do not.
func GroupNotes(notes []bindings.Note, blocking bool) (groups []*NoteGroup) {
	byText := map[string]*NoteGroup{}
	for _, n := range notes {
		if n.Incomplete != blocking {
			continue
		}
		if byText[n.Text] == nil {
			byText[n.Text] = &NoteGroup{Text: n.Text}
			groups = append(groups, byText[n.Text])
		}
		byText[n.Text].Notes = append(byText[n.Text].Notes, n)
	}
	return groups
}

//go:embed report.html
var page string

// HTML returns the report as a page that loads nothing and runs no scripts.
func (r *Report) HTML() ([]byte, error) {
	t, err := template.New("").Funcs(template.FuncMap{
		"join": strings.Join, "plural": humanize.Plural, "group": GroupNotes,
		"blocker": func(rank int) bindings.Blocker { return r.Blockers[rank-1] },
	}).Parse(page)
	if err != nil {
		return nil, err
	}
	var out bytes.Buffer
	err = t.Execute(&out, r)
	return out.Bytes(), err
}
