package config

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// A batch has the format that its port's steps give its messages. That format is taken from the
// steps' settings, not from the content, so that partners' habits never split or change a batch.

// textFormat is the output that steps ask for. Zero values are the defaults.
type textFormat struct {
	delimiter, encoding string
	crlf, bom           bool
	ebcdicLF            bool
}

// readingSteps leave the content unchanged.
var readingSteps = []string{"extract", "filter", "set", "validate", "xsd"}

var delimitersByName = map[string]string{",": "", "comma": "", "semicolon": ";", "bar": "|", "pipe": "|", `\t`: "tab"}

// textAt returns a scalar as text, or "".
func (t *tree) textAt(p ...string) string {
	if v := t.descend(p); v != nil && v.value != nil {
		return fmt.Sprint(v.value)
	}
	return ""
}

// stepTrees returns the steps of an endpoint or a batch section.
func (t *tree) stepTrees() []*tree {
	if steps := t.child("steps"); steps != nil {
		return steps.items
	}
	return nil
}

// formatAfter returns the output of steps, as far as it applies to a batch of the given kind.
// certain means that it depends on neither a condition nor a reference.
func formatAfter(steps []*tree, kind string) (f textFormat, certain bool) {
	certain = true
	for _, step := range steps {
		with := func(key string) string { return step.textAt("with", key) }
		switch name := step.textAt("step"); {
		case slices.Contains(readingSteps, name):
			continue
		case name == "convert":
			f = textFormat{encoding: with("output_encoding"), crlf: with("line_endings") == "crlf", bom: with("bom") == "true"}
			f.delimiter = cmp.Or(with("output_delimiter"), with("delimiter"))
			certain = true
		case name == "charset":
			f.encoding = with("to")
			f.bom = with("bom") == "true"
			f.ebcdicLF = with("ebcdic_newline") == "lf"
			if endings := cmp.Or(with("line_endings"), "keep"); endings != "keep" {
				f.crlf = endings == "crlf"
			}
		default:
			f = textFormat{}
		}
		certain = certain && step.child("when") == nil
	}
	varies := f.encoding == "source" || strings.Contains(f.encoding+f.delimiter, "${")
	return f.forBatch(kind), certain && !varies
}

// forBatch removes the defaults, and the settings that a kind of batch does not have.
func (f textFormat) forBatch(kind string) textFormat {
	if delimiter, ok := delimitersByName[f.delimiter]; ok {
		f.delimiter = delimiter
	}
	if strings.EqualFold(strings.ReplaceAll(f.encoding, "-", ""), "utf8") {
		f.encoding = ""
	}
	switch kind {
	case "csv":
	case "lines":
		f.delimiter = ""
	case "json", "xml":
		f.delimiter = ""
		f.crlf = false
	default:
		return textFormat{}
	}
	return f
}

// missingSettings returns the settings that a batch section needs for the format, and does not set.
func (f textFormat) missingSettings(batch *tree) map[string]string {
	missing := map[string]string{}
	if f.delimiter != "" && batch.child("delimiter") == nil {
		missing["delimiter"] = f.delimiter
	}
	if f.crlf && batch.child("line_endings") == nil {
		missing["line_endings"] = "crlf"
	}
	return missing
}

// needsCharset reports whether the format has an encoding, and a batch's steps do not choose their own.
func (f textFormat) needsCharset(batchSteps []*tree) bool {
	return (f.encoding != "" || f.bom) && !hasStepNamed(batchSteps, "charset")
}

func hasStepNamed(steps []*tree, name string) bool {
	return slices.ContainsFunc(steps, func(step *tree) bool { return step.textAt("step") == name })
}

// inheritFormat returns a port's batch section, completed with the format of the port's steps.
// Batches are stored as UTF-8, so another encoding becomes their first step.
func (d *document) inheritFormat(name string) *tree {
	at := keyPath{"send_ports", name}
	port := d.root.descend(at)
	batch := port.child("batch").without()
	f, certain := formatAfter(port.stepTrees(), batch.textAt("format"))
	own := batch.stepTrees()
	if !certain || hasStepNamed(own, "convert") { // that step determines the output
		return batch
	}
	scalar := func(v any) *tree { return &tree{key: batch.key, at: batch.where(), value: v} }
	for key, value := range f.missingSettings(batch) {
		batch.set(key, scalar(value))
	}
	malformed := batch.child("steps") != nil && batch.child("steps").kind != listKind // reported later
	if malformed || !f.needsCharset(own) {
		return batch
	}
	with := batch.only()
	with.set("to", scalar(cmp.Or(f.encoding, "utf-8")))
	with.set("bom", scalar(f.bom))
	if f.ebcdicLF || f.crlf { // CRLF in EBCDIC is 0x0D 0x25
		with.set("ebcdic_newline", scalar("lf"))
	}
	step := batch.only()
	step.set("step", scalar("charset"))
	step.set("with", with)
	batch.set("steps", &tree{kind: listKind, at: batch.where(), items: append([]*tree{step}, own...)})

	d.relocate(step, at.with("steps"))
	for i, step := range own {
		d.relocate(step, at.with("batch", "steps", strconv.Itoa(i)))
	}
	return batch
}

// batchFormat warns of a format that the batch cannot inherit, because only some messages may have it.
func (c *deploymentCheck) batchFormat(name, sender string) {
	at := keyPath{"send_ports", name}
	port := c.root.descend(at)
	batch := port.child("endpoint")
	own := c.root.descend(keyPath{"send_ports", sender}).stepTrees()
	if hasStepNamed(own, "convert") {
		return
	}
	chains := [][]*tree{port.stepTrees()}
	for _, location := range c.names("receive_locations") {
		if c.reaches(location, name) {
			steps := c.root.descend(keyPath{"receive_locations", location}).stepTrees()
			chains = append(chains, slices.Concat(steps, port.stepTrees()))
		}
	}
	for _, steps := range chains {
		f, _ := formatAfter(steps, batch.textAt("format"))
		missing := slices.Sorted(maps.Keys(f.missingSettings(batch)))
		if f.needsCharset(own) {
			missing = append(missing, "a charset step")
		}
		if len(missing) > 0 {
			c.warnf(at.with("endpoint"), "add "+strings.Join(missing, " and ")+" to the batch section",
				"the batch does not keep the output format of an earlier step, which may not apply to all of its messages")
			return
		}
	}
}
