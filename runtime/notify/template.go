package notify

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"regexp"
	"slices"
	"strings"
	"text/template"
	"text/template/parse"
)

func parseTemplate(text string) (*template.Template, error) {
	return template.New("notify").Option("missingkey=error").Funcs(template.FuncMap{
		"json": func(v any) (string, error) {
			data, err := json.Marshal(v)
			return string(data), err
		},
	}).Parse(text)
}

// CheckTemplate returns an error if a template cannot render a report.
func CheckTemplate(text string) error {
	line := []Line{{Kind: "port", Name: "erp", Text: "port erp is down"}}
	_, err := render(text, "", NewReport("edi", "node-a", line, line))
	return err
}

// CheckApplicationTemplate is like CheckTemplate, but allows only fields and conditions. Templates
// run in the node, where one application's loop could stall all the others.
func CheckApplicationTemplate(text string) error {
	t, err := parseTemplate(text)
	if err != nil {
		return err
	}
	if err := checkActions(t.Root); err != nil {
		return err
	}
	return CheckTemplate(text)
}

func checkActions(list *parse.ListNode) error {
	if list == nil {
		return nil
	}
	for _, node := range list.Nodes {
		allowed := false
		switch n := node.(type) {
		case *parse.TextNode:
			allowed = true
		case *parse.ActionNode:
			allowed = simpleAction.MatchString(n.Pipe.String())
		case *parse.IfNode:
			if err := cmp.Or(checkActions(n.List), checkActions(n.ElseList)); err != nil {
				return err
			}
			allowed = simpleAction.MatchString(n.Pipe.String())
		}
		if !allowed {
			return errors.New("an application's template can use only {{.FIELD}}, {{json .FIELD}} and {{if .FIELD}}")
		}
	}
	return nil
}

var simpleAction = regexp.MustCompile(`^(json (\.Alert)?\.\w+|(\.Alert)?\.\w+( \| json)?)$`)

// render renders a report with a template, or as JSON if there is none.
func render(text, authorization string, r Report) ([]byte, error) {
	if text == "" {
		r.Text = disableMarkup(r.Text) // the lists are for programs, and stay exact
		return json.Marshal(r)
	}
	r = r.withTexts(disableMarkup)
	t, err := parseTemplate(text)
	if err != nil {
		return nil, err
	}
	f := fields{Report: r, Brief: r.brief(), Authorization: authorization}
	// In a template such as {"text": "{{.Text}}"}, a quote in a file name would end the string.
	if rendersJSON(t, f, `x`) && !rendersJSON(t, f, `"x`) {
		f = f.withTexts(escapeJSON)
	}
	return execute(t, f)
}

// chatMarkup matches the start of a mention, a labeled link or a function of Adaptive Cards, such as
// <!channel>, @here or [a](b).
var chatMarkup = regexp.MustCompile(`<[!@#\w]|\B@\w|@(everyone|here)\b|\]\(|\{\{(DATE|TIME)\(`)

var markupBreaks = strings.NewReplacer("<", "<\u200b", "@", "@\u200b", "]", "]\u200b", "{{", "{\u200b{")

// disableMarkup breaks up markup with a zero-width space. Chat services have no escape syntax in
// common, and other receivers would display one.
func disableMarkup(text string) string {
	return chatMarkup.ReplaceAllStringFunc(text, func(start string) string {
		return markupBreaks.Replace(start)
	})
}

func execute(t *template.Template, f fields) ([]byte, error) {
	var b bytes.Buffer
	err := t.Execute(&b, f)
	return b.Bytes(), err
}

// rendersJSON reports whether the result is JSON when sample replaces the report's texts.
func rendersJSON(t *template.Template, f fields, sample string) bool {
	body, err := execute(t, f.withTexts(func(string) string { return sample }))
	return err == nil && json.Valid(body)
}

func escapeJSON(text string) string {
	quoted, _ := json.Marshal(text) // a string always encodes
	return string(quoted[1 : len(quoted)-1])
}

// withTexts returns a copy of the report with its untrusted texts converted.
func (r Report) withTexts(convert func(string) string) Report {
	r.Text = convert(r.Text)
	r.Begun = slices.Clone(r.Begun)
	r.Over = slices.Clone(r.Over)
	for _, lines := range [][]Line{r.Begun, r.Over} {
		for i := range lines {
			l := &lines[i]
			for _, text := range []*string{&l.Text, &l.Title, &l.Cause, &l.Action, &l.Order, &l.Description, &l.Key} {
				if *text != "" {
					*text = convert(*text)
				}
			}
		}
	}
	return r
}
