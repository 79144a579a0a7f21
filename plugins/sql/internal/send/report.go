package send

import (
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
)

// statementHead matches the start of a statement up to the table or procedure that it names.
var statementHead = regexp.MustCompile(`(?i)^((?:(?:INSERT|REPLACE|MERGE) INTO|DELETE FROM|CALL) [^ (;']+)|^(UPDATE [^ ']+) SET `)

// describeStatement returns the statement's kind, with its table if that is plain to see. The rest
// may contain values.
func (p *plan) describeStatement() string {
	if head := statementHead.FindStringSubmatch(strings.Join(strings.Fields(p.statement.Source), " ")); head != nil {
		return head[1] + head[2]
	}
	return p.statement.Words[0]
}

// answer describes a committed transaction. It has a count only if the server gave a reliable one.
func (r *resultSets) answer() string {
	var returned int64
	for _, set := range r.sets {
		returned += int64(len(set.Rows))
	}
	switch {
	case r.counted:
		return "committed; " + humanize.Plural(int(r.affected), "row") + " affected"
	case returned > 0:
		return "committed; " + humanize.Plural(int(returned), "row") + " returned"
	}
	return "committed"
}

func (r *resultSets) count(affected int64) { r.affected, r.counted = r.affected+affected, true }

// answer describes a message that an earlier attempt wrote.
func (t *idTable) answer() string { return "already recorded in " + t.name }
