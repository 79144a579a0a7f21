package send

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/internal/jsonscan"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/database"
)

// pathName matches a quoted name, or one such as .Amount(EUR), which [jsonscan.ParsePath] needs in quotes.
var pathName = regexp.MustCompile(`\["[^"]*"\]|\['[^']*'\]|\.[^.\[\]*\s"]+`)

// parsePath returns a path that is not nil, even for $.
func parsePath(text string) (jsonscan.Path, error) {
	path, err := jsonscan.ParsePath(pathName.ReplaceAllStringFunc(text, func(name string) string {
		if name[0] != '.' {
			return name
		}
		return `["` + name[1:] + `"]`
	}))
	if err != nil || text != "$" && strings.IndexAny(text, ".[") != 1 || text[0] != '$' {
		return nil, fmt.Errorf(`%q is not a supported JSON path; use $, $.name, $.list[0] or $["unit price"], without wildcards`, text)
	}
	return append(jsonscan.Path{}, path...), nil
}

// jsonValue converts a JSON value other than null. Numbers keep their digits.
func jsonValue(raw []byte) (database.Value, error) {
	kind := database.Integer
	switch raw[0] {
	case '"':
		text, err := jsonscan.UnquoteExactly(raw)
		return database.Value{Kind: database.Text, Text: text}, err
	case '{', '[':
		kind = database.JSON
	case 't', 'f':
		kind = database.Bool
	default:
		if bytes.ContainsAny(raw, ".eE") {
			kind = database.Decimal
		}
	}
	return database.Value{Kind: kind, Text: string(raw)}, nil
}
