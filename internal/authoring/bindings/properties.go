package bindings

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
)

// properties holds the adapter-specific settings of one endpoint. Reading a setting marks it as
// handled, and the unhandled ones are reported at the end.
type properties struct {
	names  []string // in their original spelling
	values map[string]string
	padded map[string]string // values with the spaces and tabs around them, if they had any
	known  map[string]bool
}

func newProperties() *properties {
	return &properties{values: map[string]string{}, padded: map[string]string{}, known: map[string]bool{}}
}

// properties parses the settings in <CustomProps>. Some adapters nest them further in
// <AdapterConfig><Config>.
func (r *reader) properties(e *element) (*properties, error) {
	p := newProperties()
	custom, err := r.embedded(e)
	if err != nil || custom == nil {
		return p, err
	}
	if strings.EqualFold(custom.name, "AdapterConfig") { // no wrapper element
		custom = &element{children: []*element{custom}}
	}
	for _, c := range custom.children {
		if !strings.EqualFold(c.name, "AdapterConfig") {
			p.add(c)
			continue
		}
		config, err := r.embedded(c)
		if err != nil {
			return p, err
		}
		if config != nil {
			for _, c := range config.children {
				p.add(c)
			}
		}
	}
	return p, nil
}

func (p *properties) add(e *element) {
	key := strings.ToLower(e.name)
	if _, twice := p.values[key]; !twice {
		p.names = append(p.names, e.name)
	}
	p.values[key] = strings.TrimSpace(e.text)
	isLayout := len(e.children) > 0 || strings.Contains(e.text, "\n")
	if e.text != p.values[key] && !isLayout {
		p.padded[key] = e.text
	}
	for _, child := range e.children { // the Deployment Framework does not escape nested XML
		p.values[key] += child.markup()
	}
	if p.values[key] == "-1" && e.attribute("vt") == "11" { // a boolean; as a number, -1 means off
		p.values[key] = "true"
	}
}

func (p *properties) text(name string) string {
	key := strings.ToLower(name)
	p.known[key] = true
	return p.values[key]
}

func (p *properties) flag(name string) bool { return isTrue(p.text(name)) }

// off reports whether a flag is explicitly set to false.
func (p *properties) off(name string) bool {
	text := p.text(name)
	return text != "" && !isTrue(text)
}

func (p *properties) number(name string) int {
	n, err := strconv.Atoi(p.text(name))
	if err != nil {
		return 0
	}
	return n
}

// ignore marks settings that need no equivalent as handled.
func (p *properties) ignore(names ...string) {
	for _, name := range names {
		p.known[strings.ToLower(name)] = true
	}
}

// unhandledNames returns the settings that were not converted, except those whose value is empty or off.
func (p *properties) unhandledNames() (found []string) {
	for _, name := range p.names {
		key := strings.ToLower(name)
		if !p.known[key] && !slices.Contains([]string{"", "0", "-1", "false", "no", "none"}, strings.ToLower(p.values[key])) {
			found = append(found, name)
		}
	}
	return found
}

// unhandled is like unhandledNames, but includes the values that are not secret.
func (p *properties) unhandled() (found []string) {
	for _, name := range p.unhandledNames() {
		value := shownValue(name, p.values[strings.ToLower(name)])
		found = append(found, fmt.Sprintf("%s (%s)", name, shortened(value)))
	}
	return found
}

var units = map[string]time.Duration{
	"second": time.Second, "minute": time.Minute, "hour": time.Hour, "day": 24 * time.Hour,
}

// interval returns a duration whose value and unit are in separate settings.
func (p *properties) interval(name, unit string) time.Duration {
	n := p.number(name)
	per, ok := units[strings.TrimSuffix(strings.ToLower(p.text(unit)), "s")]
	if !ok {
		per = time.Second
	}
	if n < 0 || n > int(10*365*24*time.Hour/per) {
		return 0
	}
	return time.Duration(n) * per
}

// shortened reduces text to one short line, for use in a comment or message.
func shortened(text string) string { return plaintext.Fit(oneLine(text), 120) }

// oneLine keeps text from breaking out of a comment.
func oneLine(text string) string {
	return strings.Join(strings.FieldsFunc(strings.ToValidUTF8(text, "?"), func(r rune) bool {
		return r < ' ' || r == 0x7f || r == 0x85 || r == 0x2028 || r == 0x2029 || r == 0xfeff || r >= 0x80 && r < 0xa0
	}), " ")
}

// duration formats d for a deployment file.
func duration(d time.Duration) string {
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}
