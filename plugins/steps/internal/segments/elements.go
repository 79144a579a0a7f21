package segments

import (
	"cmp"
	"fmt"
	"slices"
)

const maxRepetitions = 100_000

// split returns the pieces of b, without the empty ones at the end.
func (x *Syntax) split(b []byte, name string, limit int) (pieces [][]byte, _ error) {
	for separator := x.Separators[name]; separator != ""; {
		i := x.Index(b, separator)
		if i < 0 {
			break
		}
		pieces = append(pieces, b[:i])
		b = b[i+len(separator):]
		if len(pieces) == limit {
			return nil, fmt.Errorf("has more than %d %ss; check the separators", limit, name)
		}
	}
	pieces = append(pieces, b)
	for len(pieces) > 0 && len(pieces[len(pieces)-1]) == 0 {
		pieces = pieces[:len(pieces)-1]
	}
	return pieces, nil
}

// elements writes a segment's values. Empty ones are omitted, but declared arrays never are.
func (e *Encoder) elements(s Raw) error {
	elements, err := s.Syntax.split(s.Elements, Element, maxPosition)
	if err != nil {
		return fmt.Errorf("%s %w", s.Tag, err)
	}
	arrays := slices.Clone(e.arrays[s.Tag]) // those not yet written
	for i, raw := range elements {
		if len(raw) == 0 {
			continue
		}
		name := e.standard.elementName(s.Tag, i+1)
		e.noteComposite(name, raw, s.Syntax)
		if err := e.element(name, raw, s.Syntax, slices.Contains(arrays, name)); err != nil {
			return fmt.Errorf("%s %w", name, err)
		}
		arrays = slices.DeleteFunc(arrays, func(a string) bool { return a == name })
	}
	for _, name := range arrays {
		e.out.beginArray(name)
		e.out.end()
	}
	return nil
}

func (e *Encoder) element(name string, raw []byte, x *Syntax, isArray bool) error {
	repetitions, err := x.split(raw, Repetition, maxRepetitions)
	switch {
	case err != nil:
		return err
	case isArray:
		return e.array(name, name, repetitions, x)
	case len(repetitions) == 0:
		return nil
	case len(repetitions) == 1:
		return e.values(name, repetitions[0], x)
	case !e.shape.KeepRepeats:
		return fmt.Errorf("repeats; list it in arrays, or remove other_repeats: fail to put further repetitions in %s", name+moreSuffix)
	}
	if err := e.values(name, repetitions[0], x); err != nil {
		return err
	}
	e.HasOtherRepeats = true
	return e.array(name+moreSuffix, name, repetitions[1:], x)
}

func (e *Encoder) isText(name string) bool {
	return cmp.Or(e.shape.Types[name], e.shape.Types["*"], e.standard.Type) == Text
}

func (e *Encoder) array(key, name string, repetitions [][]byte, x *Syntax) error {
	e.out.beginArray(key)
	for _, raw := range repetitions {
		if e.isText(name) {
			text, err := x.Text(raw)
			if err != nil {
				return err
			}
			e.out.text(key, text)
			continue
		}
		e.out.beginObject(key)
		if err := e.values(name, raw, x); err != nil {
			return err
		}
		e.out.end()
	}
	e.out.end()
	return nil
}

// values writes one repetition of an element.
func (e *Encoder) values(name string, raw []byte, x *Syntax) error {
	if e.isText(name) {
		return e.value(name, raw, x)
	}
	components, err := x.split(raw, Component, maxPosition)
	if err != nil {
		return err
	}
	for i, component := range components {
		subcomponents, err := x.split(component, Subcomponent, maxPosition)
		if err != nil {
			return err
		}
		for j, raw := range subcomponents {
			if err := e.value(componentName(name, i, j), raw, x); err != nil {
				return err
			}
		}
	}
	return nil
}

func (e *Encoder) value(key string, raw []byte, x *Syntax) error {
	text, err := x.Text(raw)
	if text != "" {
		e.out.text(key, text)
	}
	return err
}
