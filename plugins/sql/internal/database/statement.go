package database

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"unicode"
	"unicode/utf8"

	"github.com/fairlead-io/fairlead/plugins/sql/internal/outline"
)

// maxStatement is the size limit of a statement, in bytes.
const maxStatement = 256 << 10

// Statement is SQL with its :name parameters replaced by the driver's placeholders.
type Statement struct {
	// SQL is the text for the driver.
	SQL string
	// Source is the original text, without trailing semicolons and comments.
	Source string
	// Names holds the parameter name of each placeholder. A name may repeat.
	Names []string
	// Words holds the unquoted words in upper case, and the punctuation "(", ")" and ";".
	Words []string
	// Table is the first name after the outermost FROM, with its schema if it has one, in lower case
	// and without quotes. It is empty if there is none.
	Table string
	// tableSQL is Table as it was written, which is how the server resolves it.
	tableSQL string

	driver       Driver
	placeholders []outline.Placeholder
	// uncast is SQL before castPairs.
	uncast string
	// declared is set by [Statement.Declare].
	declared map[string]Kind
	// described is set by [DB.Describe].
	described *atomic.Pointer[description]
}

// syntax describes the lexical rules that decide where a parameter can occur.
type syntax struct {
	placeholder    string // a format for the position, or empty for "?"
	quotes         string // the characters that open a string or a quoted name
	dollarQuotes   bool   // $tag$...$tag$ and E'...'
	nestedComments bool
	mysql          bool // backslash escapes, # comments, and a space after --
}

// Parse finds the :name parameters of a statement. It ignores strings, quoted names, comments,
// casts (::) and a colon that directly follows a value, as in the slice a[1:n].
func Parse(d Driver, text string) (*Statement, error) {
	if dialects[d] == nil {
		return nil, fmt.Errorf("unknown driver %q", d)
	}
	if len(text) > maxStatement {
		return nil, fmt.Errorf("is longer than %d KiB; move it into a view or procedure", maxStatement>>10)
	}
	syn, s := dialects[d].syntax, &Statement{driver: d, described: new(atomic.Pointer[description])}
	var out strings.Builder
	var sqlEnd, sourceEnd, wordsEnd int
	for i := 0; i < len(text); {
		kind, n := syn.token(text, i)
		token := text[i : i+n]
		switch kind {
		case unclosed:
			return nil, fmt.Errorf("the quote or comment that starts on line %d is not closed", 1+strings.Count(text[:i], "\n"))
		case positional:
			return nil, fmt.Errorf("line %d has a positional parameter; use a named one, such as :id", 1+strings.Count(text[:i], "\n"))
		case word:
			s.Words = append(s.Words, strings.ToUpper(token))
		case parameter:
			s.Names = append(s.Names, token[1:])
			if token = "?"; syn.placeholder != "" {
				token = fmt.Sprintf(syn.placeholder, len(s.Names))
			}
		}
		out.WriteString(token)
		if i += n; kind != blank && token != ";" {
			sqlEnd, sourceEnd, wordsEnd = out.Len(), i, len(s.Words)
		}
	}
	if sourceEnd == 0 {
		return nil, errors.New("is empty")
	}
	s.SQL, s.Source, s.Words = strings.TrimSpace(out.String()[:sqlEnd]), text[:sourceEnd], s.Words[:wordsEnd]
	s.Table, s.tableSQL = syn.table(s.Source)
	if d == SQLServer {
		if slices.Contains(s.Words, "MERGE") {
			s.SQL += ";" // MERGE requires a terminator, and any other statement allows one
		}
		var err error
		if s.SQL, err = checkReturnStatus(syn, s.SQL); err != nil {
			return nil, err
		}
	}
	s.uncast = s.SQL
	s.findPlaceholders()
	s.castPairs()
	return s, nil
}

// table finds [Statement].Table in text that Parse has accepted.
func (syn syntax) table(text string) (name, written string) {
	expected := false
	for _, t := range syn.tokens(text) {
		switch token := text[t.Start:t.End]; {
		case name != "" && !expected && token != ".", expected && token == "(":
			return name, written
		case token == "(", token == ")":
		case name != "" && token == ".":
			name, expected = name+".", true
			written += token
		case !expected && t.Depth == 0 && t.Text == "FROM":
			expected = true
		case expected:
			name, expected = name+strings.ToLower(strings.Trim(token, "\"`[]")), false
			written += token
		}
	}
	return name, written
}

func (s *Statement) tokens(text string) []outline.Token {
	return dialects[s.driver].syntax.tokens(text)
}

// tokens returns the tokens other than spaces and comments, up to the first that is not closed.
func (syn syntax) tokens(text string) (all []outline.Token) {
	depth := 0
	for i := 0; i < len(text); {
		kind, n := syn.token(text, i)
		if kind == unclosed {
			break
		}
		upper := strings.ToUpper(text[i : i+n])
		if upper == ")" {
			depth--
		}
		if kind != blank {
			all = append(all, outline.Token{Text: upper, Start: i, End: i + n, Depth: depth})
		}
		if upper == "(" {
			depth++
		}
		i += n
	}
	return all
}

func hasToken(tokens []outline.Token, text string) bool {
	return slices.ContainsFunc(tokens, func(t outline.Token) bool { return t.Text == text })
}

type tokenKind int

const (
	other tokenKind = iota
	blank
	word
	parameter
	positional
	unclosed
)

var dollarTag = regexp.MustCompile(`^\$(?:[\pL_][\pL\d_]*)?\$`)

// token returns the kind and length of the token at text[i].
func (syn syntax) token(text string, i int) (tokenKind, int) {
	rest := text[i:]
	c := rest[0]
	switch {
	case c == ' ' || c >= '\t' && c <= '\r':
		return blank, 1
	case strings.HasPrefix(rest, "--") && (!syn.mysql || len(rest) == 2 || rest[2] <= ' '), c == '#' && syn.mysql:
		line, _, _ := strings.Cut(rest, "\n")
		return blank, len(line)
	case strings.HasPrefix(rest, "/*"):
		return syn.blockComment(rest)
	case strings.IndexByte(syn.quotes, c) >= 0:
		return quoted(rest, 0, syn.mysql && c != '`')
	case syn.dollarQuotes && (strings.HasPrefix(rest, "E'") || strings.HasPrefix(rest, "e'")):
		return quoted(rest, 1, true)
	case syn.dollarQuotes && c == '$':
		return dollarQuoted(rest)
	case c == '?' && syn.placeholder == "":
		return positional, 1
	case strings.HasPrefix(rest, "::"):
		return other, 2
	case c == ':':
		before, _ := utf8.DecodeLastRuneInString(text[:i])
		n := nameLength(rest[1:], "")
		if n == 0 || rest[1] >= '0' && rest[1] <= '9' || isNameRune(before) || before == ')' || before == ']' {
			return other, 1
		}
		return parameter, 1 + n
	case c == '(' || c == ')' || c == ';':
		return word, 1
	}
	if n := nameLength(rest, "$@"); n > 0 {
		return word, n
	}
	return other, 1
}

func wordSet(words string) map[string]bool {
	set := map[string]bool{}
	for word := range strings.FieldsSeq(words) {
		set[word] = true
	}
	return set
}

func isNameRune(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) }

func nameLength(text, also string) int {
	if n := strings.IndexFunc(text, func(r rune) bool { return !isNameRune(r) && !strings.ContainsRune(also, r) }); n >= 0 {
		return n
	}
	return len(text)
}

// quoted measures a token whose opening quote is at text[start].
func quoted(text string, start int, backslashes bool) (tokenKind, int) {
	closing := text[start]
	if closing == '[' {
		closing = ']'
	}
	for i := start + 1; i < len(text); i++ {
		switch {
		case text[i] == '\\' && backslashes, text[i] == closing && i+1 < len(text) && text[i+1] == closing:
			i++
		case text[i] == closing:
			return other, i + 1
		}
	}
	return unclosed, 0
}

func dollarQuoted(text string) (tokenKind, int) {
	if len(text) > 1 && text[1] >= '0' && text[1] <= '9' {
		return positional, 1
	}
	tag := dollarTag.FindString(text)
	if tag == "" {
		return other, 1
	}
	if n := strings.Index(text[len(tag):], tag); n >= 0 {
		return other, n + 2*len(tag)
	}
	return unclosed, 0
}

func (syn syntax) blockComment(text string) (tokenKind, int) {
	depth := 1
	for i := 2; i+1 < len(text); i++ {
		switch pair := text[i : i+2]; {
		case pair == "/*" && syn.nestedComments:
			depth++
			i++
		case pair == "*/":
			if depth--; depth == 0 {
				return blank, i + 2
			}
			i++
		}
	}
	return unclosed, 0
}
