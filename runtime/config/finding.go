package config

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
)

// Severity determines whether a finding makes a file unusable.
type Severity string

const (
	// Error means that the file is rejected.
	Error Severity = "error"
	// Warning means that the file is accepted but should be reviewed.
	Warning Severity = "warning"
)

// Finding is an error or warning about a file.
type Finding struct {
	Severity Severity `json:"severity"`
	// File is the file's name. For a value from outside the file, it is the value's origin
	// ("environment FAIRLEAD_NODE__ROLE", "flag --node.role"), and Line and Column are 0.
	File string `json:"file"`
	// Line and Column count from 1, columns in characters.
	Line   int `json:"line,omitempty"`
	Column int `json:"column,omitempty"`
	// Path is the key's path, such as receive_locations.orders.to[1]; empty for
	// the file as a whole.
	Path string `json:"path,omitempty"`
	// Problem describes the mistake, and Remedy how to fix it.
	Problem string `json:"problem"`
	Remedy  string `json:"remedy,omitempty"`
	// Unlisted is the number of omitted findings. It is set only on the last finding of a
	// truncated list.
	Unlisted int `json:"unlisted,omitempty"`

	// row cites the table's row that the finding is about, until listed moves it into Problem.
	row string
	// secret names the missing secrets that the finding is about, until listed has combined such findings.
	secret string
}

// String returns "file:line:column: path: problem; remedy".
func (f Finding) String() string {
	var b strings.Builder
	b.WriteString(f.File)
	if f.Line > 0 {
		b.WriteString(":" + strconv.Itoa(f.Line) + ":" + strconv.Itoa(f.Column))
	}
	b.WriteString(": ")
	if f.Severity == Warning {
		b.WriteString("warning: ")
	}
	if f.Path != "" {
		b.WriteString(f.Path + ": ")
	}
	b.WriteString(f.Problem)
	if f.Remedy != "" {
		b.WriteString("; " + f.Remedy)
	}
	return b.String()
}

// Findings lists a file's findings by position. As an error, it contains at least one finding of
// severity [Error], plus any warnings. A list of more than 100 is truncated, keeping errors
// before warnings, and ends with a count of the omitted findings.
type Findings []Finding

// maxListed is the maximum number of findings reported for one file.
const maxListed = 100

// Error returns one line per finding.
func (fs Findings) Error() string {
	lines := make([]string, len(fs))
	for i, f := range fs {
		lines[i] = f.String()
	}
	return strings.Join(lines, "\n")
}

// Failed reports whether one of the findings is an error.
func (fs Findings) Failed() bool {
	return slices.ContainsFunc(fs, func(f Finding) bool { return f.Severity == Error })
}

// Errors returns the number of errors, including unlisted ones.
func (fs Findings) Errors() (n int) {
	for _, f := range fs {
		if f.Severity == Error {
			n += max(1, f.Unlisted)
		}
	}
	return n
}

// listed returns the findings to report: sorted, and truncated to maxListed.
func (fs Findings) listed() Findings {
	fs = fs.withSecretsOfRows().withRows().sorted().withSecretsOnce()
	if len(fs) <= maxListed {
		return fs
	}
	errors, warnings := Findings{}, Findings{}
	for _, f := range fs {
		if f.Severity == Error {
			errors = append(errors, f)
		} else {
			warnings = append(warnings, f)
		}
	}
	first := errors[:min(len(errors), maxListed)]
	first = append(slices.Clip(first), warnings[:min(len(warnings), maxListed-len(first))]...).sorted()
	rest := Finding{Severity: Warning, File: fs[0].File, Unlisted: len(fs) - len(first)}
	if more := len(errors) - maxListed; more > 0 {
		rest.Severity, rest.Unlisted = Error, more
	}
	rest.Problem = "has " + strconv.Itoa(rest.Unlisted) + " more " + map[Severity]string{Error: "problems", Warning: "warnings"}[rest.Severity]
	rest.Remedy = "fix the ones above first"
	return append(first, rest)
}

// withRows names the row in each finding about a repeated entry. A mistake that several rows have in
// common becomes one finding.
func (fs Findings) withRows() Findings {
	rows := map[Finding][]string{}
	out := slices.Clone(fs)
	for i, f := range fs {
		out[i].row = ""
		if f.row != "" {
			rows[out[i]] = append(rows[out[i]], f.row)
		}
	}
	for common, cited := range rows {
		slices.Sort(cited)
		rows[common] = slices.Compact(cited)
	}
	for i, f := range out {
		switch cited := rows[f]; len(cited) {
		case 0:
		case 1:
			out[i].Problem = "for " + cited[0] + ": " + f.Problem
		default:
			out[i].Problem = "for " + cited[0] + " and " + humanize.Plural(len(cited)-1, "other row") + ": " + f.Problem
		}
	}
	return out
}

// sorted returns the findings by position, without duplicates.
func (fs Findings) sorted() Findings {
	slices.SortStableFunc(fs, func(a, b Finding) int {
		return cmp.Or(
			cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column),
			cmp.Compare(a.File, b.File), cmp.Compare(a.Path, b.Path), cmp.Compare(a.Problem, b.Problem))
	})
	return slices.Compact(fs)
}
