package config

import (
	"fmt"
	"strconv"
	"strings"
)

// octals rejects numbers such as 010, which the YAML parser reads as octal 8 and most users as
// 10. Numbers with the same value in both bases are accepted.
func (d *document) octals() {
	if d.root != nil {
		d.octalsIn(d.root, nil)
	}
}

func (d *document) octalsIn(t *tree, p keyPath) {
	for _, k := range t.keys {
		d.octalsIn(t.fields[k], p.with(k))
	}
	for i, item := range t.items {
		d.octalsIn(item, p.with(strconv.Itoa(i)))
	}
	digits := strings.TrimLeft(t.written, "+-")
	if len(digits) < 2 || digits[0] != '0' || d.isSuspect(p) || d.isHandled(p) {
		return
	}
	value, isNumber := t.value.(int64)
	decimal, err := strconv.ParseInt(t.written, 10, 64)
	if !isNumber || err != nil || decimal == value {
		return
	}
	d.errorf(p, fmt.Sprintf("use %d or %d, or quote it if it is a string", decimal, value), "%s is ambiguous: it can mean %d or, in octal, %d", t.written, decimal, value)
}
