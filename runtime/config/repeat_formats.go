package config

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// formatter returns the text for a cell at an offset. If the cell would not stay one value
// there, it returns a refusal instead. Its calls must have increasing offsets.
type formatter func(cell *tree, offset int) (string, *cellRefusal)

type cellRefusal struct{ problem, remedy string }

var (
	endsQuote = &cellRefusal{"contains a quote, backslash or line break, which could end a quoted part of this text", "remove that character, or use the column only as a whole value"}
	isEncoded = &cellRefusal{"is already percent-encoded, and would be encoded twice in the URL's query", "write the value itself, such as C&A for C%26A"}
)

// sqlSettings hold SQL in an endpoint of the sql adapter.
var sqlSettings = []string{"statement", "query", "after", "procedure"}

var urlStart = regexp.MustCompile(`^https?://`)

func (r *repeater) formatterOf(text string, p keyPath) formatter {
	key := p[len(p)-1]
	switch {
	case isExpression(p):
		return celFormatter(text)
	case len(p) > 2 && p[len(p)-2] == "endpoint" && slices.Contains(sqlSettings, key) && r.root.descend(p[:len(p)-2]).textAt("adapter") == "sql":
		return sqlFormatter(text, key)
	case key == "url", strings.HasSuffix(key, "_url"), urlStart.MatchString(text):
		return urlFormatter(text)
	}
	return plainFormatter(text)
}

// plainFormatter inserts a value as it is. The text may be in any language, so nothing can be escaped.
func plainFormatter(text string) formatter {
	var unsafe string
	for _, quote := range []string{`"`, "'", "`"} {
		if strings.Contains(text, quote) {
			unsafe += quote + "\\\r\n"
		}
	}
	return func(cell *tree, _ int) (string, *cellRefusal) {
		if strings.ContainsAny(cell.text(), unsafe) {
			return "", endsQuote
		}
		return cell.text(), nil
	}
}

// spans finds the match of a pattern that contains an offset. Offsets must increase.
type spans [][]int

func (s *spans) around(offset int) []int {
	for len(*s) > 0 && (*s)[0][1] <= offset {
		*s = (*s)[1:]
	}
	if len(*s) == 0 || (*s)[0][0] > offset {
		return nil
	}
	return (*s)[0]
}

var (
	// queryPair matches a name and a value in a URL's query. Its group matches the value.
	queryPair = regexp.MustCompile(`[?&][^?&=]*=([^&]*)`)
	// querySyntax matches the characters that would end or change a value in a query, and the references
	// and placeholders that must stay as they are. Escaping more would change the URLs that endpoints are known by.
	querySyntax   = regexp.MustCompile(`\$\{[^}]*\}|\{\{[^}]*\}\}|[&+#%; ]`)
	percentEscape = regexp.MustCompile(`%[[:xdigit:]]{2}`)
)

// urlFormatter escapes a value after the = of a query parameter.
func urlFormatter(url string) formatter {
	plain, pairs := plainFormatter(url), spans(queryPair.FindAllStringSubmatchIndex(url, -1))
	return func(cell *tree, offset int) (string, *cellRefusal) {
		value, refusal := plain(cell, offset)
		if pair := pairs.around(offset); pair == nil || offset < pair[2] {
			return value, refusal
		}
		if percentEscape.MatchString(value) {
			return "", isEncoded
		}
		return querySyntax.ReplaceAllStringFunc(value, func(found string) string {
			if len(found) > 1 {
				return found
			}
			return fmt.Sprintf("%%%02X", found)
		}), refusal
	}
}

var (
	// sqlText matches the strings, quoted names and comments of a statement.
	sqlText = regexp.MustCompile(`(?s)'[^']*'|"[^"]*"|` + "`[^`]*`" + `|--[^\n]*|/\*.*?\*/`)
	// sqlWord matches a name, a part of one, or a number.
	sqlWord = regexp.MustCompile(`^(-\d+(\.\d+)?|[\pL\d_.]*)$`)
)

// sqlFormatter escapes a value within a string, and accepts only a name or a number outside of quotes.
func sqlFormatter(statement, setting string) formatter {
	remedy := "put it in single quotes, without backslashes, or make the whole " + setting + " a column"
	if setting == "statement" {
		remedy = `write :name in its place, and set parameters: {name: {value: "${row:COLUMN}"}}`
	}
	quotes := spans(sqlText.FindAllStringIndex(statement, -1))
	return func(cell *tree, offset int) (string, *cellRefusal) {
		value, isSafe := cell.text(), false
		switch quote := quotes.around(offset); {
		case quote == nil:
			startsComment := strings.HasSuffix(statement[:offset], "-") && (value == "" || value[0] == '-')
			isSafe = sqlWord.MatchString(value) && !startsComment
		case statement[quote[0]] == '\'':
			value, isSafe = strings.ReplaceAll(value, "'", "''"), !strings.Contains(value, `\`) // only MySQL escapes with it
		default:
			isSafe = !strings.ContainsAny(value, "\"`\\*\r\n")
		}
		if !isSafe {
			return "", &cellRefusal{"would be read as SQL, and not as one value", remedy}
		}
		return value, nil
	}
}

var (
	// celText matches the comments and string literals of a CEL expression. Its group matches a raw string.
	celText = regexp.MustCompile(`(?s)//[^\n]*` +
		`|(\b[bB]?[rR](?:""".*?"""|'''.*?'''|"[^"\n]*"|'[^'\n]*'))` +
		`|"""(?:\\.|[^\\])*?"""|'''(?:\\.|[^\\])*?'''|"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'`)
	celEscaper = strings.NewReplacer(`\`, `\\`, `"`, `\"`, `'`, `\'`, "\n", `\n`, "\r", `\r`)
)

// celFormatter escapes a value within a string literal, and writes it as a literal elsewhere.
func celFormatter(expression string) formatter {
	literals := spans(celText.FindAllStringSubmatchIndex(expression, -1))
	return func(cell *tree, offset int) (string, *cellRefusal) {
		literal := literals.around(offset)
		if literal == nil {
			return celLiteral(cell), nil
		}
		escaped := celEscaper.Replace(cell.text())
		if isRaw := literal[2] >= 0; cell.kind != scalarKind || isRaw && escaped != cell.text() {
			return "", endsQuote
		}
		return escaped, nil
	}
}

func celLiteral(t *tree) string {
	if text, isText := t.value.(string); isText {
		return `"` + celEscaper.Replace(text) + `"`
	}
	switch t.kind {
	case listKind:
		var items []string
		for _, item := range t.items {
			items = append(items, celLiteral(item))
		}
		return "[" + strings.Join(items, ", ") + "]"
	case mapKind:
		data, _ := json.Marshal(t.plain()) // it came from a file
		return string(data)
	}
	return t.text()
}
