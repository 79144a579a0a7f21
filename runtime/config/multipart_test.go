package config

import (
	"strings"
	"testing"
)

// Without this check, every email with an attachment would be suspended without warning.
func TestSinglePartPortsAreReported(t *testing.T) {
	const text = `
hosts:
  intake: {clustered: true}
receive_locations:
  orders:
    host: intake
    adapter: mailbox
    endpoint: {content: CONTENT}
    to: [archive, mail]
send_ports:
  archive: {host: intake, adapter: disk, endpoint: {}}
  mail: {host: intake, adapter: smtp, endpoint: {}}
`
	facts := testFacts()
	facts.Adapters["mailbox"] = AdapterFacts{ReceiveSchema: []byte(`{"type": "object", "properties": {
		"content": {"type": "string", "enum": ["raw", "parts"], "default": "raw", "x-fairlead-several-parts": ["parts"],
			"x-fairlead-several-refused-with": ["body_type"]}, "body_type": {"type": "string"}}}`)}
	facts.Adapters["disk"] = AdapterFacts{SendSchema: []byte(`{"type": "object", "x-fairlead-one-part": true}`)}
	facts.Adapters["smtp"] = AdapterFacts{SendSchema: []byte(`{"type": "object"}`)}
	for content, want := range map[string][]string{
		"raw": nil,
		"parts": {"app.yaml:7:25: warning: receive_locations.orders.endpoint.content: parts produces multipart messages, but archive accepts only one part: " +
			"emails with attachments will be suspended; set split: attachments to get one message per attachment, or remove content"},
	} {
		d, err := ParseDeployment("app.yaml", file(strings.Replace(text, "CONTENT", content, 1)), facts)
		if err != nil {
			t.Fatalf("content: %s: %v", content, err)
		}
		wantLines(t, d.Warnings, want...)
	}
	// No released deployment has this setting, so rejecting it breaks nothing.
	_, err := ParseDeployment("app.yaml", file(strings.Replace(text, "CONTENT", "parts, body_type: text/xml", 1)), facts)
	if err == nil || !strings.Contains(err.Error(), "archive accepts only one part") {
		t.Errorf("with body_type: %v, want the port refused", err)
	}
}
