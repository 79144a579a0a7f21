package main

import (
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/alerts"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// renderAlerts prints the headline and the alerts. Piped output has one line per alert, for grep.
func renderAlerts(p *page, all []api.Attention) {
	raised := alerts.Actionable(all)
	switch len(raised) {
	case 0:
		p.linef(good, "nothing needs attention")
	case 1:
		p.linef(bad, "1 thing needs attention:")
	default:
		p.linef(bad, "%d things need attention:", len(raised))
	}
	for i := range raised {
		if p.terminal {
			renderAlert(p, &raised[i])
		} else {
			p.linef(plain, "  %s", alerts.Line(&raised[i]))
		}
	}
	for _, a := range alerts.Informational(all) {
		p.paragraph(dim, "", "note: "+a.Text)
	}
}

// renderAlert prints an alert's title, cause, action and command, each starting on a new line. The
// command is never wrapped, so that it can be copied.
func renderAlert(p *page, a *api.Attention) {
	title := a.Title
	if a.Since != nil && !strings.Contains(a.Text, " since ") {
		title += " (since " + localTime(a.Since) + ")"
	}
	p.WriteByte('\n')
	p.paragraph(bold, "  ", title)
	p.paragraph(warn, "    ", capitalize(alerts.MuteText(a.Muted)))
	p.paragraph(plain, "    ", a.Cause)
	p.paragraph(dim, "    ", a.Description)
	if a.Order == "" {
		p.paragraph(plain, "    ", capitalize(a.Action))
		return
	}
	if a.Action != "" {
		p.paragraph(plain, "    ", capitalize(a.Action)+":")
	}
	p.linef(command, "      %s", a.Order)
}

func capitalize(text string) string {
	if text == "" || text[0] < 'a' || text[0] > 'z' {
		return text
	}
	return strings.ToUpper(text[:1]) + text[1:]
}
