package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/lib/plaintext"
)

// print writes v as JSON or YAML, or calls table to render it as text.
func (c *cli) print(v any, table func(*page)) error {
	var out []byte
	var err error
	switch c.output {
	case "json":
		out, err = toJSON(v, "  ")
	case "yaml":
		out, err = toYAML(v)
	default:
		p := c.newPage()
		table(p)
		out = p.Bytes()
	}
	if err != nil {
		return err
	}
	return c.write(out)
}

func (c *cli) write(out []byte) error {
	c.stopProgress()
	if _, err := c.env.out.Write(out); err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return nil
}

func toJSON(v any, indent string) ([]byte, error) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	e.SetIndent("", indent)
	err := e.Encode(v)
	return escapeControls(b.Bytes()), err
}

// escapeControls escapes the control characters that JSON allows but YAML and terminals do not. They
// occur only inside strings, such as file names.
func escapeControls(json []byte) []byte {
	needsEscape := func(r rune) bool { return r >= 0x7f && r < 0xa0 || r == 0xfeff || r == 0xfffe || r == 0xffff }
	if !bytes.ContainsFunc(json, needsEscape) {
		return json
	}
	var b bytes.Buffer
	for _, r := range string(json) {
		if needsEscape(r) {
			fmt.Fprintf(&b, `\u%04x`, r)
		} else {
			b.WriteRune(r)
		}
	}
	return b.Bytes()
}

// toYAML converts through JSON, so that both formats have the same field names and order.
func toYAML(v any) ([]byte, error) {
	data, err := toJSON(v, "")
	if err != nil {
		return nil, err
	}
	var doc yaml.Node
	if err := yaml.Unmarshal(data, &doc); err != nil {
		return nil, err
	}
	blockStyle(&doc)
	var b bytes.Buffer
	e := yaml.NewEncoder(&b)
	e.SetIndent(2)
	if err := e.Encode(&doc); err != nil {
		return nil, err
	}
	err = e.Close()
	return b.Bytes(), err
}

// blockStyle removes JSON's braces and quotes. The encoder adds quotes where they are needed.
func blockStyle(n *yaml.Node) {
	n.Style = 0
	for _, child := range n.Content {
		blockStyle(child)
	}
}

// style is an ANSI text style.
type style string

const (
	plain   style = ""
	bold    style = "1"
	dim     style = "2"
	bad     style = "1;31"
	good    style = "32"
	warn    style = "33"
	command style = "36"
)

// cell is one field of a table.
type cell struct {
	text  string
	style style
}

// page buffers human-readable output. When it is piped, it has no color and loses no text.
type page struct {
	bytes.Buffer
	color    bool
	terminal bool
	wide     bool // nothing is truncated
	columns  int  // terminal width, or 0 if unknown
}

func (c *cli) newPage() *page {
	color := c.env.terminal && c.env.getenv("NO_COLOR") == "" && c.env.getenv("TERM") != "dumb"
	p := &page{color: color, terminal: c.env.terminal, wide: c.wide}
	if c.env.terminal && c.env.columns != nil {
		p.columns = c.env.columns()
	}
	return p
}

// linef writes one line.
func (p *page) linef(s style, format string, args ...any) {
	p.WriteString(p.paint(s, sanitize(fmt.Sprintf(format, args...))))
	p.WriteByte('\n')
}

// paragraph writes text after prefix, wrapped to the terminal. It writes nothing if text is empty.
func (p *page) paragraph(s style, prefix, text string) {
	if text == "" {
		return
	}
	if p.columns == 0 {
		p.linef(s, "%s%s", prefix, text)
		return
	}
	for line := range strings.SplitSeq(hangingIndent(sanitize(prefix), sanitize(text), p.columns), "\n") {
		p.linef(s, "%s", line)
	}
}

// fit truncates text on a terminal, and leaves piped output intact.
func (p *page) fit(text string, width int) string {
	if !p.terminal || p.wide {
		return text
	}
	return plaintext.Fit(text, width)
}

// section writes a title and a table under it, with an empty line before it.
func (p *page) section(title string, header []string, rows [][]cell) {
	if p.Len() > 0 {
		p.WriteByte('\n')
	}
	p.linef(bold, "%s", title)
	if len(rows) == 0 {
		p.linef(dim, "none")
		return
	}
	p.table(header, rows)
}

// sectionIfAny is like section, but writes nothing without rows.
func (p *page) sectionIfAny(title string, header []string, rows [][]cell) {
	if len(rows) > 0 {
		p.section(title, header, rows)
	}
}

// fact is a labeled value.
type fact struct{ name, value string }

// facts writes one value per line, with "-" for empty values.
func (p *page) facts(all []fact) {
	width := 0
	for _, f := range all {
		width = max(width, utf8.RuneCountInString(f.name))
	}
	for _, f := range all {
		value := cell{text: sanitize(f.value)}
		if value.text == "" {
			value = cell{"-", dim}
		}
		p.row([]cell{{f.name, dim}, value}, []int{width})
	}
}

// table writes aligned columns. An empty cell is shown as "-", so that scripts can count columns.
// Piped output has one line per row and truncates nothing. On a terminal the table is narrowed to
// fit, and long errors are truncated and printed in full below it.
func (p *page) table(header []string, rows [][]cell) {
	unescapeErrors(header, rows)
	for _, row := range rows {
		for i := range row {
			row[i].text = sanitize(row[i].text)
			if row[i].text == "" {
				row[i] = cell{"-", dim}
			}
		}
	}
	var errs []rowError
	if p.terminal && !p.wide {
		errs = truncateErrors(header, rows)
	}
	if p.columns > 0 && !p.wide {
		header, rows = narrow(header, rows, p.columns)
	}
	width := widthsOf(header, rows)
	head := make([]cell, len(header))
	for i, h := range header {
		head[i] = cell{h, dim}
	}
	p.row(head, width)
	for _, row := range rows {
		p.row(row, width)
	}
	p.footnotes(errs)
}

func (p *page) row(row []cell, width []int) {
	for i, c := range row {
		p.WriteString(p.paint(c.style, c.text))
		if i < len(row)-1 {
			pad := width[i] - utf8.RuneCountInString(c.text) + columnGap
			p.WriteString(strings.Repeat(" ", pad))
		}
	}
	p.WriteByte('\n')
}

func (p *page) paint(s style, text string) string {
	if !p.color || s == plain {
		return text
	}
	return "\x1b[" + string(s) + "m" + text + "\x1b[0m"
}

// sanitize makes text safe to print on a terminal. Names and errors come from remote servers and
// may contain escape sequences.
func sanitize(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\n', r == '\t', r == '\r':
			return ' '
		case unicode.IsPrint(r):
			return r
		default:
			return utf8.RuneError
		}
	}, text)
}

// sanitizeLines is like clean, but keeps line breaks.
func sanitizeLines(text string) string {
	lines := strings.Split(text, "\n")
	for i := range lines {
		lines[i] = sanitize(lines[i])
	}
	return strings.Join(lines, "\n")
}

// warnf prints a line to standard error.
func (c *cli) warnf(format string, args ...any) {
	warnTo(c.stderr(), format, args...)
}

// stderr erases the progress line and returns standard error.
func (c *cli) stderr() io.Writer {
	c.stopProgress()
	return c.env.err
}

func warnTo(w io.Writer, format string, args ...any) {
	fmt.Fprintln(w, sanitize(fmt.Sprintf(format, args...)))
}
