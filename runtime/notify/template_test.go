package notify

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestFileNamesStayText(t *testing.T) {
	const name = `a", "urgent": "yes\ {{.Node}}.csv`
	r := NewReport("edi", "a", []Line{{Text: name + "\r\nResolved:"}}, nil)
	for _, text := range []string{`{"text": {{json .Text}}}`, `{"text": "{{.Text}}"}`, `{"text": "{{range .Begun}}{{.Text}}{{end}}"}`} {
		body, _ := render(text, "", r)
		var got map[string]string
		if err := json.Unmarshal(body, &got); err != nil || !strings.Contains(got["text"], name+"  Resolved:") {
			t.Errorf("%s rendered %s: %v", text, body, err)
		}
	}
	if body, _ := render("{{.Text}}", "", r); string(body) != r.Text {
		t.Errorf("got %s, want the plain text", body)
	}
}

func TestApplicationTemplatesHaveNoLoops(t *testing.T) {
	for text, valid := range map[string]bool{
		``: true,
		`{{.Subject}} {{if .Begun}}{{json .Begun}}{{else}}{{ .Over|json }}{{end}}`: true,
		`{{.Unknown}}`: false,
		`{{if .Over}}{{else}}{{range 9}}{{end}}{{end}}`: false,
		`{{printf "%9d" 1}}`:                            false,
		`{{define "a"}}a{{end}}{{template "a"}}`:        false,
	} {
		if err := CheckApplicationTemplate(text); (err == nil) != valid {
			t.Errorf("%s: got %v, want valid %v", text, err, valid)
		}
	}
}

func TestChatMarkupIsDisabled(t *testing.T) {
	const plain = "ops@example.com: 1 < 2 & a[0].csv"
	for _, markup := range []string{"<!channel>", "<@U1>", "<https://a.example|bank>", "<users/all>", "@all", "a@everyone", "[bank](a)"} {
		r := NewReport("edi", "a", []Line{{Text: markup + " " + plain}}, nil)
		for _, text := range []string{"", `{"text": {{json .Text}}}`, `{"text": "{{range .Begun}}{{.Text}}{{end}}"}`} {
			body, _ := render(text, "", r)
			var got Report
			if err := json.Unmarshal(body, &got); err != nil || strings.Contains(got.Text, markup) || !strings.Contains(got.Text, plain) {
				t.Fatalf("%q rendered %s: %v", text, body, err)
			}
			if text == "" && got.Begun[0].Text != r.Begun[0].Text {
				t.Errorf("got %q in the list, want the exact text", got.Begun[0].Text)
			}
		}
	}
}
