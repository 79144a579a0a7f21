package bindings

import (
	"regexp"
	"strings"
)

// entry writes the adapter settings of one location or port.
type entry struct {
	c *converter
	*endpoint
	settings *section
	// plainText and authenticates describe an HTTP port, once its URL and login are written.
	plainText, authenticates bool
}

func (c *converter) entry(e *endpoint) *entry {
	return &entry{c: c, endpoint: e, settings: &section{}}
}

// reportUnhandled reports the settings that the adapter's converter has neither read nor ignored.
func (e *entry) reportUnhandled() {
	for _, left := range e.props.unhandled() {
		name, _, _ := strings.Cut(left, " ")
		e.block(causeSetting.of(e.adapter+" "+name), e.at, "%s has no equivalent", left)
	}
}

var variable = regexp.MustCompile(`\$\{([A-Za-z_][A-Za-z0-9_]*)\}`)

// set writes an adapter setting. A ${NAME} placeholder from a deployment framework becomes a
// reference to an environment variable on the node.
func (e *entry) set(key string, value any) {
	if text, ok := value.(string); ok {
		e.variables(text)
		value = escaped(text)
	}
	e.settings.add(key, value, "")
}

// buildVariable matches the placeholders of MSBuild and of release pipelines.
var buildVariable = regexp.MustCompile(`\$\([A-Za-z_][\w.]*\)`)

func hasPlaceholder(text string) bool {
	return variable.MatchString(text) || buildVariable.MatchString(text)
}

func (e *entry) variables(text string) {
	for _, found := range variable.FindAllStringSubmatch(text, -1) {
		e.note("${env:%s} replaces a deployment placeholder; set the variable on each node, or replace it with the value", found[1])
	}
	if found := buildVariable.FindString(text); found != "" {
		e.lacks("%s is a build variable; replace it with its value", shortened(found))
	}
}

func escaped(text string) string {
	const mark = "\x00"
	text = strings.ReplaceAll(text, mark, "")
	text = variable.ReplaceAllString(text, mark+"{env:$1}")
	return strings.ReplaceAll(strings.ReplaceAll(text, "${", "$${"), mark, "$")
}

// secret writes a secret reference and adds the secret to the list of those to set.
func (e *entry) secret(key, name, what string) {
	e.settings.add(key, e.secretReference(name, what), "")
}

func (e *entry) secretReference(name, what string) string {
	if slug(name, 100) == "" {
		name = e.name
	}
	return e.c.secretReference(name, what)
}

func (c *converter) secretReference(name, what string) string {
	name = slug(name, 100)
	c.listSecret(name, what)
	return "${secret:" + name + "}"
}

func (c *converter) listSecret(name, what string) {
	if !c.secretNames[name] {
		c.secretNames[name] = true
		c.secrets = append(c.secrets, Secret{Name: name, For: what})
	}
}

// login writes the user and a password reference, unless user is empty.
func (e *entry) login(user, server string) {
	if user == "" {
		return
	}
	e.set("user", user)
	e.secret("password", user+"-at-"+server, "password for "+user+" at "+server)
}

// addWindow writes the service window to s.
func (e *entry) addWindow(s *section) {
	if !e.window.on {
		return
	}
	utc := e.window.text(0)
	if e.c.options.Zone == nil {
		s.add("window", utc, "in UTC, as exported")
		e.note("service window %s is in UTC and does not follow local time; pass --timezone to convert it", utc)
		return
	}
	winter, summer := offsets(e.c.options.Zone)
	comment := ""
	if e.window.text(winter) != utc {
		comment = "was " + utc + " in UTC"
	}
	if e.window.text(winter) != e.window.text(summer) {
		comment += "; if it was configured in summer, use " + e.window.text(summer)
		e.note("service window %s UTC was converted to %s, assuming that it was configured in winter; if it was configured in summer, use %s", utc, e.window.text(winter), e.window.text(summer))
	}
	s.add("window", e.window.text(winter), comment)
	s.add("timezone", e.c.options.Zone.String(), "")
}
