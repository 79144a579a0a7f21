package bindings

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
)

const fileNameProperty = "FILE.ReceivedFileName"

// readOnlySteps leave a message's content as it is.
var readOnlySteps = []string{"extract", "filter", "set", "validate", "xsd"}

func (s givenStep) setsType() bool {
	return s.Step == "disassemble" || s.Step == "extract" && s.With["format"] == "xml"
}

// replaceComponents applies the components file to a pipeline.
func (c *converter) replaceComponents(e *endpoint) {
	for i, used := range e.pipeline.components {
		r := c.replacements[used.name]
		if r != nil || used.kind == nil {
			c.recordUse(e, used)
		}
		if r == nil {
			continue
		}
		e.pipeline.replaced = used.name
		e.pipeline.components[i].kind = &componentKind{
			setsType: slices.ContainsFunc(r.Steps, givenStep.setsType),
			sets:     r.Set,
			convert:  func(b *stepBuilder, _ *properties) { replacer{b, r, used}.apply() },
		}
	}
	e.pipeline.assigned = c.assignedClasses(&e.pipeline)
}

// assignedClasses returns the classes of those properties in the components file that a pipeline may set.
func (c *converter) assignedClasses(p *pipeline) (classes []class) {
	for _, property := range slices.Sorted(maps.Keys(c.routing.promoted.assigned)) {
		// If no schema promotes the property, a replaced component is its likely source.
		fromSchema := p.replaced == "" || len(c.schemas.promoting[property]) > 0
		fromComponent := p.may(func(k *componentKind) bool { return k.sets[property] != "" })
		if fromComponent || fromSchema && p.setsType() {
			classes = append(classes, assignedClass(property))
		}
	}
	return classes
}

const untypedWarning = "its messages have no type, so filters on types and promoted properties skip them; " +
	"if a replaced component set the type, add an extract step with format xml in " + ComponentsFile

// checkReplaced blocks the locations where a replaced component must have set what a filter tests,
// but its replacement does not. The subscriber would otherwise get nothing, without any error.
// It only warns if the filter may be meant for other locations.
func checkReplaced(o filterOwner, s *subscription, from *selector[*location], selecting filterGroup) {
	namesLocations := slices.ContainsFunc(selecting, func(st statement) bool { return st.op == "==" })
	for _, c := range s.conditions {
		if !c.fromPipeline() {
			continue
		}
		for _, l := range from.matching(selecting) {
			switch class := l.pipeline.replaced; {
			case class == "" || slices.Contains(l.classes(), c.class):
			case namesLocations || c.promoted != "":
				l.block(causeComponent.of(class), l.at, "the %s %s tests something that its pipeline no longer sets; in %s, add the property under set, or an extract step with format xml for the message type", o.title, s.statements, ComponentsFile)
			case c.class == typedMessage:
				l.warn(untypedWarning)
			}
		}
	}
}

// checkRenamed warns where a filter tests a file name that a replacement changes.
func checkRenamed(s *subscription, from *selector[*location], selecting filterGroup) {
	if !slices.ContainsFunc(s.statements, func(st statement) bool { return st.property == fileNameProperty }) {
		return
	}
	renames := func(c component) bool { return c.kind != nil && c.kind.sets[fileNameProperty] != "" }
	for _, l := range from.matching(selecting) {
		if slices.ContainsFunc(l.pipeline.components, renames) {
			l.warn("a replaced component renames its messages, but routes test the original file name; correct the route for " + s.statements.String())
		}
	}
}

// replacer converts one use of a replaced component.
type replacer struct {
	b *stepBuilder
	*replacement
	used component
}

func (r replacer) isOff() bool {
	return r.OnlyIf != "" && !isTrue(strings.TrimSpace(r.setting(r.OnlyIf)))
}

func (r replacer) apply() {
	r.used.props.ignore(r.used.props.names...)
	if r.isOff() {
		return
	}
	if len(r.Endpoint) > 0 {
		r.needs("%s is a pipeline component, but endpoint applies only to WCF behaviors; correct %s", shortened(r.used.name), ComponentsFile)
	}
	if r.Drop {
		r.b.note("component %s was dropped, as %s specifies", shortened(r.used.name), ComponentsFile)
	}
	if r.Archive != "" {
		r.addArchive()
	}
	for _, s := range r.Steps {
		r.addStep(s)
	}
	if len(r.Set) > 0 {
		r.setProperties()
	}
}

func (r replacer) needs(format string, args ...any) {
	r.b.needsFor(causeComponent.of(r.used.name), format, args...)
}

func (r replacer) addArchive() {
	switch folder := strings.TrimSpace(r.expand(r.Archive)); {
	case folder == "":
		r.needs("the archive folder of component %s is empty; add only_if to its entry in %s, or name a folder", shortened(r.used.name), ComponentsFile)
	case strings.Contains(macro.ReplaceAllString(folder, ""), "%"):
		r.needs(`the archive folder has the component's own macros; translate them in %s, as in replace: {"%%y": "{{now:2006}}"}`, ComponentsFile)
	default:
		r.b.archive(archive{folder: folder, class: r.used.name, orHistory: r.OrHistory})
	}
}

func (r replacer) addStep(given givenStep) {
	b, with := r.b, &section{}
	for _, key := range slices.Sorted(maps.Keys(given.With)) {
		with.add(key, r.expandAll(given.With[key]), "")
	}
	var files []string
	for _, name := range given.Files {
		files = append(files, r.expand(name))
	}
	s := step(given.Step, with, files...)
	s.head = []string{"Replaces " + r.used.name}
	if given.When != "" {
		onlyWhen("("+r.expand(given.When)+")", s)
	}
	if given.Timeout != "" {
		s.add("timeout", given.Timeout, "")
	}
	b.add(s)
	if !slices.Contains(readOnlySteps, given.Step) {
		b.changesContent = true
		b.types = nil
	}
	b.splits = b.splits || given.Step == "split"
	b.extracted = b.extracted || given.setsType()
}

func (r replacer) setProperties() {
	with, custom := &section{}, &section{}
	for _, property := range slices.Sorted(maps.Keys(r.Set)) {
		if value := r.expand(r.Set[property]); property == fileNameProperty {
			with.add("filename", value, "")
		} else {
			custom.add(r.b.c.routing.promoted.name(property), value, property)
			r.b.assigned = append(r.b.assigned, property)
		}
	}
	with.add("properties", custom, "")
	r.b.add(step("set", with))
}

var settingReference = regexp.MustCompile(`\$\{(setting|quoted):([^}]*)\}`)

// expand replaces the references to the component's settings.
func (r replacer) expand(text string) string {
	return settingReference.ReplaceAllStringFunc(text, func(reference string) string {
		found := settingReference.FindStringSubmatch(reference)
		name, value := found[2], r.setting(found[2])
		if credential.IsName(strings.ToLower(name)) || databasePassword.MatchString(value) {
			r.needs("setting %s may hold a password, so it was not copied; write its value or ${secret:NAME} in %s", shortened(name), ComponentsFile)
			value = ""
		}
		if found[1] == "quoted" {
			value = quote(value)
		}
		return verbatim(value)
	})
}

// expandAll returns a copy, because every use of the class shares the entry.
func (r replacer) expandAll(value any) any {
	switch value := value.(type) {
	case string:
		value = r.expand(value)
		r.listSecrets(value)
		return value
	case []any:
		list := make([]any, len(value))
		for i, item := range value {
			list[i] = r.expandAll(item)
		}
		return list
	case map[string]any:
		object := map[string]any{}
		for _, key := range slices.Sorted(maps.Keys(value)) {
			object[key] = r.expandAll(value[key])
		}
		return object
	}
	return value
}

var secretUse = regexp.MustCompile(`(\$?)\$\{secret:([\w.-]+)\}`)

func (r replacer) listSecrets(text string) {
	for _, found := range secretUse.FindAllStringSubmatch(text, -1) {
		if escaped := found[1] != ""; !escaped {
			r.b.c.listSecret(found[2], "the replacement of "+shortened(r.used.name))
		}
	}
}

func (r replacer) setting(name string) string {
	value, ok := r.used.props.values[strings.ToLower(name)]
	if !ok {
		r.needs("component %s has no setting %s here; correct %s, or import the pipeline's assembly", shortened(r.used.name), shortened(name), ComponentsFile)
	}
	value = cmp.Or(r.used.props.padded[strings.ToLower(name)], value) // a separator may be a tab
	var pairs []string
	for _, old := range slices.Backward(slices.Sorted(maps.Keys(r.Replace))) { // %yy before %y
		pairs = append(pairs, old, r.Replace[old])
	}
	value = strings.NewReplacer(pairs...).Replace(value)
	if hasPlaceholder(value) {
		r.needs("setting %s of %s contains a variable; pass --environment, or give its value under replace in %s", shortened(name), shortened(r.used.name), ComponentsFile)
	}
	return value
}
