package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/authoring/bindings"
	"github.com/fairlead-io/fairlead/internal/authoring/migration"
	"github.com/fairlead-io/fairlead/internal/lib/humanize"
)

func renderMigration(p *page, dir string, r *migration.Report) {
	renderPlan(p, r.Result)
	renderFlows(p, r.Flows)
	renderWarnings(p, r.Flows)
	renderBlockers(p, r.Blockers)
	var unreached []string
	for _, e := range r.Unreached() {
		unreached = append(unreached, e.Of)
	}
	renderList(p, warn, "Not part of any flow:", firstLines(p, unreached, 5))
	renderList(p, warn, "Problems in the input:", firstLines(p, r.Problems, 5))
	renderList(p, bad, "The application fails validation:", r.Errors)
	renderList(p, bold, "A team's token needs these grants:", firstLines(p, r.Grants, 10))
	p.WriteByte('\n')
	p.linef(bold, "%s. Wrote application %s; see %s.", r.FlowCount(), r.Application, filepath.Join(dir, migration.ReportFile))
	for _, text := range r.Warnings {
		p.paragraph(warn, "", "Warning: "+text)
	}
	if !r.CanRun() {
		return
	}
	var secrets []string
	for _, s := range r.Secrets {
		secrets = append(secrets, s.Name)
	}
	values := filepath.Join(dir, bindings.ValuesFile)
	renderList(p, plain, "Try it with local folders:", []string{"fairlead dev " + humanize.ShellWord(dir) + strings.Join(secretFlags(secrets), "")})
	renderList(p, plain, "To switch, check "+values+", disable its enabled locations in BizTalk, and run:",
		append(r.Setup(), "fairlead deploy "+humanize.ShellWord(dir)+" --values "+humanize.ShellWord(values)))
}

func renderPlan(p *page, r *bindings.Result) {
	if len(r.Plan.Work) == 0 {
		return
	}
	var rows [][]cell
	for _, w := range r.Plan.Work {
		rows = append(rows, []cell{{w.Title, bold}, {text: fmt.Sprint(w.Blockers)}, {text: fmt.Sprint(w.Flows)}, {text: fmt.Sprint(w.Frees)}})
	}
	p.table([]string{"WORK", "BLOCKERS", "FLOWS HELD", "FLOWS FREED"}, rows)
	var next []string
	for _, rank := range r.Plan.Next {
		next = append(next, r.Blockers[rank-1].Kind+": "+r.Blockers[rank-1].Subject)
	}
	renderList(p, bold, "Start here, to free "+humanize.Plural(r.Plan.Frees, "flow")+":", firstLines(p, next, 5))
	p.WriteByte('\n')
}

func renderFlows(p *page, flows []bindings.Flow) {
	var rows [][]cell
	for _, f := range flows {
		state := cell{"ready", good}
		if !f.Ready {
			state = cell{"blocked by " + abridged(p, strings.Fields(strings.Trim(fmt.Sprint(f.Blockers), "[]")), 5), warn}
		} else if f.Disabled {
			state.text += " (disabled in BizTalk)"
		}
		rows = append(rows, []cell{{f.Name, bold}, state, {text: abridged(p, f.Ports, 3)}})
	}
	p.table([]string{"FLOW", "STATE", "SEND PORTS"}, rows)
}

// renderWarnings prints each warning once. Rare ones come first, because most file flows share the others.
func renderWarnings(p *page, flows []bindings.Flow) {
	var notes []bindings.Note
	for _, f := range flows {
		for _, warning := range f.Warnings {
			if of, text, _ := strings.Cut(warning, ": "); f.Ready {
				notes = append(notes, bindings.Note{Of: f.Name + ": " + of, Text: text})
			}
		}
	}
	groups := migration.GroupNotes(notes, false)
	slices.SortStableFunc(groups, func(a, b *migration.NoteGroup) int { return len(a.Notes) - len(b.Notes) })
	warnings := groupLines(groups)
	if len(warnings) > 0 {
		p.WriteString("\nWarnings for ready flows:\n")
	}
	for _, line := range firstLines(p, warnings, 20) {
		p.paragraph(warn, "  ", line)
	}
}

func renderBlockers(p *page, blockers []bindings.Blocker) {
	if len(blockers) > 0 {
		p.WriteString("\nBlockers, by flows held back:\n")
	}
	for i, b := range blockers {
		if i == 10 && !p.wide {
			p.linef(plain, "     and %d more; use -o wide to see all", len(blockers)-i)
			break
		}
		p.linef(warn, "%s", b)
		lines := groupLines(migration.GroupNotes(b.Notes, true))
		for _, line := range firstLines(p, lines, 3) {
			p.paragraph(plain, "     ", line)
		}
	}
}

func groupLines(groups []*migration.NoteGroup) (lines []string) {
	for _, g := range groups {
		of := g.Notes[0].Of
		if len(g.Notes) > 1 {
			of += fmt.Sprintf(" and %d more", len(g.Notes)-1)
		}
		lines = append(lines, of+": "+g.Text)
	}
	return lines
}

func abridged(p *page, words []string, limit int) string {
	if p.wide || len(words) <= limit {
		return strings.Join(words, ", ")
	}
	return strings.Join(words[:limit], ", ") + ", ..."
}

func firstLines(p *page, lines []string, limit int) []string {
	if p.wide || len(lines) <= limit {
		return lines
	}
	return append(slices.Clip(lines[:limit]), fmt.Sprintf("and %d more; use -o wide to see all", len(lines)-limit))
}
