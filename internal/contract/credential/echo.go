package credential

import "strings"

// Hide masks known values in a peer's text, in all their [Spellings].
func Hide(text string, values ...string) string {
	var pairs []string
	for _, spelling := range Spellings(values) {
		if strings.Contains(text, spelling) {
			pairs = append(pairs, spelling, Mask)
		}
	}
	if pairs == nil {
		return text
	}
	return strings.NewReplacer(pairs...).Replace(text) // one pass, because a value may match the mask
}

// Parts returns a credential and the keys inside it, as in "Bearer KEY" or "a=KEY; b=KEY".
func Parts(value string) []string {
	parts := []string{strings.TrimSpace(value)}
	for field := range strings.FieldsFuncSeq(value, func(r rune) bool { return r == ';' || r == ',' }) {
		for _, separator := range []string{" ", "=", ":"} {
			_, key, _ := strings.Cut(strings.TrimSpace(field), separator)
			parts = append(parts, strings.Trim(key, `"= `))
		}
	}
	return parts
}

// Hidden returns the parts of a value that its displayed form hides.
func Hidden(value, shown string) (hidden []string) {
	switch shown {
	case value:
		return nil
	case Withheld:
		return Parts(value)
	}
	visible := strings.Split(shown, Mask)
	value = strings.TrimSuffix(strings.TrimPrefix(value, visible[0]), visible[len(visible)-1])
	for i := 1; i < len(visible)-1; i++ {
		var part string
		part, value, _ = strings.Cut(value, visible[i])
		hidden = append(hidden, Parts(part)...)
	}
	return append(hidden, Parts(value)...)
}

// Echoable returns the credentials among a message's properties, which a destination or a step may
// repeat. shown is the displayed form of the properties.
func Echoable(properties, shown map[string]string) (values []string) {
	for name, value := range properties {
		for _, part := range Hidden(value, shown[name]) {
			if len(part) >= MinEchoedBytes {
				values = append(values, part)
			}
		}
	}
	return values
}
