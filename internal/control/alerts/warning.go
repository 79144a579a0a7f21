package alerts

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/reasons"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// idWarning is shared by both types of warning, so that a further warning does not resolve the first.
const idWarning = "warning"

// codePartnerCertificate is the code of the check that sdk/netconf registers.
const codePartnerCertificate = "check:partner certificates"

// partnerCertificate is the cause of one alert. Applications do not see each other's alerts.
type partnerCertificate struct{ application, warning string }

// warning adds the alert for an adapter's warning about a location or port, if there is one.
func (l *list) warning(of subject, text, codes string) {
	text, eventAt := l.openWarnings(of.key(idWarning), text)
	if text == "" {
		return
	}
	distinct := slices.Compact(strings.Split(codes, ","))
	if slices.Contains(distinct, reasons.SendStalled) {
		l.add(of, alert{
			typ: typeSendStalled, id: "stalled", title: of.kind + " " + of.name + " is stalled", cause: text,
			action:  "check the destination, such as a mounted share; sending resumes when it responds; for details",
			command: "fairlead " + of.kind + " show " + of.name,
		})
		if len(distinct) == 1 {
			return
		}
	}
	if slices.Equal(distinct, []string{codePartnerCertificate}) {
		c := partnerCertificate{appname.Of(of.name), text}
		l.certificateUsers[c] = append(l.certificateUsers[c], of)
		return
	}
	l.add(of, alert{
		typ: typeEndpointWarning, id: idWarning, title: of.kind + " " + of.name + " has a warning", cause: text, eventAt: eventAt,
		action: "fix the cause soon; for details", command: "fairlead " + of.kind + " show " + of.name,
	})
}

// partnerCertificates adds one alert for all endpoints that report the same certificate.
func (l *list) partnerCertificates() {
	sorted := slices.SortedFunc(maps.Keys(l.certificateUsers), func(a, b partnerCertificate) int {
		return cmp.Or(cmp.Compare(a.application, b.application), cmp.Compare(a.warning, b.warning))
	})
	for _, c := range sorted {
		users := l.certificateUsers[c]
		// Endpoints connect at different times. Moving the alert to a later one would notify again.
		first := users[max(slices.IndexFunc(users, l.hasCertificateAlert), 0)]
		for _, of := range users {
			name := of.kind + " " + of.name
			a := alert{
				typ: typePartnerCertificate, id: idWarning, title: "a partner's certificate expires soon at " + name, cause: c.warning,
				action:  "the alert clears when a new connection shows the renewal; for details",
				command: fmt.Sprintf("fairlead %s show %s", of.kind, of.name),
			}
			if of != first {
				a.symptomOf = []string{first.key(idWarning)}
				l.addEffect(first.key(idWarning), name+" is also at risk", nil)
			}
			l.add(of, a)
		}
	}
}

func (l *list) hasCertificateAlert(of subject) bool {
	key := of.key(idWarning)
	return slices.ContainsFunc(l.facts.Recorded, func(a api.Attention) bool { return a.Key == key && a.Type == typePartnerCertificate })
}
