package notify

import (
	"crypto/sha256"
	"encoding/hex"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
)

// maxBrief is Slack's limit for one text. Even if every byte is escaped, it also fits Teams's 28 KB.
const maxBrief = 3000

var (
	usesAlert         = regexp.MustCompile(`\{\{[^}]*\.Alert\b`)
	usesAuthorization = regexp.MustCompile(`\{\{[^}]*\.Authorization\b`)
)

// PerAlert reports whether a template describes a single alert, so that each needs its own report.
func PerAlert(template string) bool { return usesAlert.MatchString(template) }

// fields holds the values that a template can use. {{json .}} encodes only the report.
type fields struct {
	Report

	Brief         string `json:"-"`
	Authorization string `json:"-"`
}

// singleAlert is the value of {{.Alert}}.
type singleAlert struct {
	Line

	// ID is the same when the alert is raised, updated and resolved. Unlike Key, it has a fixed length,
	// and differs between clusters and applications.
	ID       string `json:"id"`
	Resolved bool   `json:"resolved"`
}

func (f fields) Alert() (a singleAlert) {
	if all := slices.Concat(f.Begun, f.Over); len(all) > 0 {
		a.Line = all[0]
	}
	sum := sha256.Sum256([]byte(f.Cluster + "\n" + f.Application + "\n" + a.Key))
	a.ID = hex.EncodeToString(sum[:16])
	a.Resolved = len(f.Begun) == 0
	return a
}

func (f fields) withTexts(convert func(string) string) fields {
	f.Report = f.Report.withTexts(convert)
	f.Brief = convert(f.Brief)
	return f
}

// brief returns the report's text within maxBrief. If that is too long, each alert gets an equal share.
func (r Report) brief() string {
	if len(r.Text) <= maxBrief {
		return r.Text
	}
	lines := []string{r.Subject()}
	for _, l := range r.Begun {
		lines = append(lines, l.prefix()+l.Text)
	}
	for _, l := range r.Over {
		lines = append(lines, "Resolved: "+l.Title)
	}
	const minShare = 80
	share := max(minShare, maxBrief/len(lines)-1)
	for i := range lines {
		lines[i] = plaintext.Shorten(lines[i], share)
	}
	return plaintext.Shorten(strings.Join(lines, "\n"), maxBrief)
}
