//go:build linux

package week

import (
	"archive/zip"
	"cmp"
	"encoding/base64"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A sample is an input and its expected outputs, from the tests that fairlead init creates.
type sample struct {
	// test is the test's directory, by default "sample".
	test string
	// input and outputs are patterns for the test's files. By default, they match all.
	input, outputs string
	// location is needed if the flow has several.
	location string
	// mark is a regular expression. An item's tag replaces its group in the input and in every output.
	mark string
	// rows are further outputs, as the flow's rowQueries return them.
	rows []output
}

// fill sets an item's name, content and expected outputs.
func (s sample) fill(t *testing.T, dir string, it *item) {
	dir = filepath.Join(dir, "tests", cmp.Or(s.test, "sample"))
	inputs, _ := filepath.Glob(filepath.Join(dir, "input", cmp.Or(s.input, "*")))
	outputs, _ := filepath.Glob(filepath.Join(dir, "expected", cmp.Or(s.outputs, "*/*")))
	if len(inputs) != 1 || len(outputs) == 0 {
		t.Fatalf("%s has the inputs %q and the outputs %q, want one input and its outputs", dir, inputs, outputs)
	}
	it.name = numbered(filepath.Base(inputs[0]), it.record)
	if filepath.Ext(it.name) == ".xlsx" {
		it.content = s.stampWorkbook(t, inputs[0], it.tag())
	} else {
		it.content = s.stamp(readFile(t, inputs[0]), it.tag())
	}
	for _, file := range outputs {
		port := filepath.Base(filepath.Dir(file))
		if slices.ContainsFunc(s.rows, func(row output) bool { return row.port == port }) {
			continue // the file is what the port gets, not what it writes
		}
		content := normalize(s.stamp(readFile(t, file), it.tag()))
		if !strings.Contains(content, it.tag()) {
			t.Fatalf("the mark %s does not match %s", s.mark, file)
		}
		it.outputs = append(it.outputs, output{port: port, content: content})
	}
	for _, row := range s.rows {
		it.outputs = append(it.outputs, output{row.port, s.stamp(row.content, it.tag())})
	}
}

// embeddedBinary matches base64 that starts like a PDF file, or like a record of schema 1. A tag
// must be as long as the text that it replaces in such a record.
var embeddedBinary = regexp.MustCompile(`(JVBERi|AAAAAAE)[A-Za-z0-9+/=\n]+`)

func (s sample) stamp(text, tag string) string {
	text = embeddedBinary.ReplaceAllStringFunc(text, func(encoded string) string {
		raw, _ := base64.StdEncoding.DecodeString(encoded) // the recipe's own test decodes it
		return base64.StdEncoding.EncodeToString([]byte(s.stamp(string(raw), tag)))
	})
	for _, match := range slices.Backward(regexp.MustCompile(s.mark).FindAllStringSubmatchIndex(text, -1)) {
		text = text[:match[2]] + tag + text[match[3]:]
	}
	return text
}

func (s sample) stampWorkbook(t *testing.T, file, tag string) string {
	original, err := zip.OpenReader(file)
	must(t, err)
	defer original.Close()
	var stamped strings.Builder
	archive := zip.NewWriter(&stamped)
	for _, f := range original.File {
		data, err := fs.ReadFile(original, f.Name)
		must(t, err)
		part, err := archive.Create(f.Name)
		must(t, err)
		io.WriteString(part, s.stamp(string(data), tag))
	}
	must(t, archive.Close())
	return stamped.String()
}

// numbered adds a record's number to a file name.
func numbered(name string, record int) string {
	ext := filepath.Ext(name)
	return fmt.Sprintf("%s-%d%s", strings.TrimSuffix(name, ext), record, ext)
}

// ownInterchange matches an X12 interchange that Fairlead has created. Its groups are the control
// number and the transaction sets.
var ownInterchange = regexp.MustCompile(`(?s)\AISA.{28}\*ZZ\*SHOP.{50}\*(\d{9})\*.*?\n(ST\*.*)GE\*.*IEA\*1\*\d{9}~\s*\z`)

// transferIdentity matches the values of a SEPA credit transfer that come from the message ID.
var transferIdentity = regexp.MustCompile(`<(MsgId|CreDtTm|PmtInfId)>[^<]+`)

// normalize removes final line breaks, and the X12 envelopes and SEPA values that depend on the current time.
func normalize(content string) string {
	content = transferIdentity.ReplaceAllString(content, "<$1>")
	return strings.TrimRight(ownInterchange.ReplaceAllString(content, "$2"), "\n")
}
