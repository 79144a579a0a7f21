package messagetypes

import (
	"errors"
	"regexp"
	"strconv"
	"strings"
)

// Path is an absolute XPath to an element or attribute that can be matched in a stream.
type Path struct {
	Elements  []Level
	Attribute *Level
}

// Level is one step of a [Path].
type Level struct {
	Local string // "" matches any name
	// Position selects one of the matching siblings, from 1. It is 0 for all of them.
	Position int

	space    string
	hasSpace bool
}

// Matches reports whether a node has the level's name.
func (l Level) Matches(space string, local []byte) bool {
	return (l.Local == "" || l.Local == string(local)) && (!l.hasSpace || l.space == space)
}

// Leaf returns the local name of the selected node.
func (p *Path) Leaf() string {
	if p.Attribute != nil {
		return p.Attribute.Local
	}
	return p.Elements[len(p.Elements)-1].Local
}

var (
	levelPattern = regexp.MustCompile(`^/(@?)(?:([\pL_][\pL\d_.-]*)|\*` +
		`(?:\[\s*local-name\(\)\s*=\s*'([^']+)'(\s+and\s+namespace-uri\(\)\s*=\s*'([^']*)')?\s*\])?)` +
		`(?:\[\s*(?:position\(\)\s*=\s*)?([1-9]\d{0,8})\s*\])?`)
	errPath = errors.New("must be an absolute path, such as /Order/Line[1]/@id; the only supported conditions are local-name(), namespace-uri() and a position")
)

// ParsePath parses a path. A plain name matches in any namespace.
func ParsePath(text string) (*Path, error) {
	p := &Path{}
	for rest := strings.TrimSpace(text); rest != ""; {
		m := levelPattern.FindStringSubmatch(rest)
		if m == nil || p.Attribute != nil {
			return nil, errPath
		}
		l := Level{Local: m[2] + m[3], space: m[5], hasSpace: m[4] != ""}
		l.Position, _ = strconv.Atoi(m[6]) // 0 without a position
		switch rest = rest[len(m[0]):]; {
		case m[1] == "":
			p.Elements = append(p.Elements, l)
		case l.Position > 1:
			return nil, errPath
		default:
			p.Attribute = &l
		}
	}
	if len(p.Elements) == 0 {
		return nil, errPath
	}
	return p, nil
}
