package notify

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/sdk"
)

// The mocks in this file enforce the fields and limits that each service documents.

const partnerText = `a", "b": "\ *x* <!channel> <at>Kim</at> [bank](https://a.example) {{DATE(2027-01-01T00:00:00Z)}}.csv`

// documentedWebhook returns a webhook that sends the manual's template for a service to a mock.
func documentedWebhook(t *testing.T, service string, accept func(body []byte) error) *HTTP {
	t.Helper()
	page, err := os.ReadFile("../../docs/how-to/notifications.md")
	if err != nil {
		t.Fatal(err)
	}
	block := regexp.MustCompile("(?s)### " + service + "\n.*?```yaml\n(.*?)```").FindSubmatch(page)
	var file struct{ Notify struct{ Template string } }
	if block == nil || yaml.Unmarshal(block[1], &file) != nil {
		t.Fatalf("the manual has no example for %s", service)
	}
	if err := CheckApplicationTemplate(file.Notify.Template); err != nil {
		t.Fatal(err)
	}
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if r.Header.Get("Content-Type") != "application/json" || r.Header.Get("Authorization") != "" {
			t.Errorf("%s rejects the headers %v", service, r.Header)
		}
		if err := accept(body); err != nil {
			t.Errorf("%s rejects the request: %v\n%s", service, err, body)
		}
	}))
	t.Cleanup(server.Close)
	return &HTTP{URL: sdk.Secret(server.URL), Template: file.Notify.Template}
}

// slack returns the text that a message displays.
func slack(body []byte) (string, error) {
	var m struct {
		Text   string
		Blocks []struct {
			Type string
			Text struct{ Type, Text string }
		}
	}
	if err := json.Unmarshal(body, &m); err != nil || len(m.Blocks) != 1 {
		return "", errors.New("want one block")
	}
	b := m.Blocks[0]
	switch {
	case m.Text == "", strings.Contains(m.Text, "<!"):
		return "", errors.New("want a fallback text without mentions")
	case b.Type != "section", b.Text.Type != "plain_text":
		return "", errors.New("want a section with plain text")
	case utf8.RuneCountInString(b.Text.Text) > 3000:
		return "", errors.New("the text is too long")
	}
	return b.Text.Text, nil
}

// teams returns the text that a card displays.
func teams(body []byte) (string, error) {
	type element struct {
		Type, Text    string
		Body, Inlines []element
	}
	var m struct {
		Type        string
		Attachments []struct {
			ContentType string
			Content     element
		}
	}
	if err := json.Unmarshal(body, &m); err != nil || len(body) > 28_000 {
		return "", errors.New("want up to 28 KB of JSON")
	}
	a := m.Attachments[0]
	block := a.Content.Body[0]
	run := block.Inlines[0] // unlike a TextBlock, it does not interpret Markdown
	got := []string{m.Type, a.ContentType, a.Content.Type, block.Type, run.Type}
	if !slices.Equal(got, []string{"message", "application/vnd.microsoft.card.adaptive", "AdaptiveCard", "RichTextBlock", "TextRun"}) {
		return "", fmt.Errorf("unexpected types %q", got)
	}
	if strings.Contains(run.Text, "{{DATE(") {
		return "", errors.New("the text has a function")
	}
	return run.Text, nil
}

func TestChatTemplatesShowEveryAlertAsText(t *testing.T) {
	for service, display := range map[string]func([]byte) (string, error){"Slack": slack, "Teams": teams} {
		shown := make(chan string, 1)
		hook := documentedWebhook(t, service, func(body []byte) error {
			text, err := display(body)
			shown <- strings.ReplaceAll(text, "\u200b", "")
			return err
		})
		for _, count := range []int{1, 20} {
			var lines []Line
			for i := range count {
				title := fmt.Sprint("port ", i, " ", partnerText)
				lines = append(lines, Line{Title: title, Text: title + strings.Repeat("<é", 500)})
			}
			if err := hook.Send(t.Context(), NewReport("edi", "a", lines, nil)); err != nil {
				t.Fatal(err)
			}
			text := <-shown
			for _, l := range lines {
				if !strings.Contains(text, l.Title) {
					t.Fatalf("%s does not show %s:\n%s", service, l.Title, text)
				}
			}
		}
	}
}

const routingKey = "0123456789abcdef0123456789abcdef"

// pagerDuty holds the component of each open incident, by its deduplication key.
type pagerDuty struct{ incidents sync.Map }

func (p *pagerDuty) accept(body []byte) error {
	var e struct {
		RoutingKey string `json:"routing_key"`
		Action     string `json:"event_action"`
		Key        string `json:"dedup_key"`
		Payload    struct{ Summary, Source, Severity, Component string }
	}
	switch err := json.Unmarshal(body, &e); {
	case err != nil:
		return err
	case e.RoutingKey != routingKey, e.Key == "", len(e.Key) > 255:
		return errors.New("invalid key")
	case e.Payload.Summary == "", len(e.Payload.Summary) > 1024, e.Payload.Source == "":
		return errors.New("invalid payload")
	case !slices.Contains([]string{"critical", "error", "warning", "info"}, e.Payload.Severity):
		return errors.New("invalid severity")
	case e.Action == "trigger":
		p.incidents.Store(e.Key, e.Payload.Component)
	case e.Action == "resolve":
		p.incidents.Delete(e.Key)
	default:
		return errors.New("invalid action")
	}
	return nil
}

func TestPagerDutyTriggersAndResolvesEachAlert(t *testing.T) {
	pager := &pagerDuty{}
	hook := documentedWebhook(t, "PagerDuty", pager.accept)
	hook.Authorization = routingKey
	if !PerAlert(hook.Template) {
		t.Fatal("the template would get several alerts at a time")
	}
	alert := func(name, severity string) []Line {
		return []Line{{Key: strings.Repeat(name, 100), Name: name, Severity: severity, Title: strings.Repeat(partnerText, 20), Cause: partnerText}}
	}
	for i, step := range []struct {
		report Report
		open   string
	}{
		{NewReport("edi", "a", alert("erp", "warning"), nil), "erp"},
		{NewReport("edi", "a", alert("bank", "warning"), nil), "bank erp"},
		{NewReport("edi", "b", alert("erp", "critical"), nil), "bank erp"},
		{NewReport("staging", "a", nil, alert("erp", "critical")), "bank erp"},
		{NewReport("edi", "b", nil, alert("erp", "critical")), "bank"},
	} {
		if err := hook.Send(t.Context(), step.report); err != nil {
			t.Fatal(err)
		}
		var open []string
		for _, component := range pager.incidents.Range {
			open = append(open, component.(string))
		}
		if slices.Sort(open); strings.Join(open, " ") != step.open {
			t.Errorf("step %d: the open incidents are %q, want %s", i, open, step.open)
		}
	}
}
