package config

import (
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/humanize"
)

// withSecretsOfRows gives the same finding to all rows of a table that lack a secret for one property,
// so that withRows lists it once.
func (fs Findings) withSecretsOfRows() Findings {
	names, first := map[string][]string{}, map[string]Finding{}
	for _, f := range fs {
		if f.secret == "" || f.row == "" {
			continue
		}
		if names[f.Path] == nil {
			first[f.Path] = f
		}
		names[f.Path] = append(names[f.Path], f.secret)
	}
	for path, f := range first {
		if all := slices.Compact(slices.Sorted(slices.Values(names[path]))); len(all) > 1 {
			f.secret = strings.Join(all, ", ")
			f.Problem, f.Remedy = "the cluster has no secrets "+f.secret, "create each with: fairlead secret set NAME"
			first[path] = f
		}
	}
	out := slices.Clone(fs)
	for i, f := range fs {
		if f.secret != "" && f.row != "" {
			out[i] = first[f.Path]
			out[i].row = f.row
		}
	}
	return out
}

// withSecretsOnce keeps only the first finding about the same missing secrets.
func (fs Findings) withSecretsOnce() Findings {
	counts := map[string]int{}
	fs = slices.DeleteFunc(fs, func(f Finding) bool {
		counts[f.secret]++
		return f.secret != "" && counts[f.secret] > 1
	})
	for i, f := range fs {
		if f.secret != "" && counts[f.secret] > 1 {
			fs[i].Problem += " (also used in " + humanize.Plural(counts[f.secret]-1, "other place") + ")"
		}
		fs[i].secret = ""
	}
	return fs
}
