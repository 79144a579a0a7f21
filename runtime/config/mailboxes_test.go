package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestLocationsSharingAMailboxAreReported(t *testing.T) {
	facts := testFacts()
	reader := facts.Adapters["ftp"]
	reader.ReceiveSchema = []byte(`{"type": "object", "properties": {"session_lock": {}}, "x-fairlead-context": ["mail.uid"]}`)
	reader.Source = func(values map[string]any) string { return fmt.Sprint(values["user"]) }
	facts.Adapters["ftp"] = reader
	const warning, refusal = "reads the same mailbox as receive_locations.one.endpoint", "is the same source"
	for name, c := range map[string]struct{ a, b, want string }{
		"one account":                     {`timeout: 1s`, `timeout: 2s`, warning},
		"all the same":                    {`timeout: 1s`, `timeout: 1s`, refusal},
		"two accounts":                    {`user: a`, `user: b`, ""},
		"folders apart":                   {`mailbox: a`, `mailbox: b`, ""},
		"a folder in common":              {`mailboxes: [a]`, `mailbox: a`, warning},
		"searches apart":                  {`search_from: a`, `search_from: b`, ""},
		"one session at a time":           {`session_lock: true`, `session_lock: true, timeout: 2s`, ""},
		"one session at a time, the same": {`session_lock: true`, `session_lock: true`, ""},
		"declared by one alone":           {`session_lock: true`, `timeout: 2s`, warning},
	} {
		t.Run(name, func(t *testing.T) {
			text := fmt.Sprintf(`
hosts: {intake: {clustered: true}, other: {clustered: true}, outbound: {}}
receive_locations:
  one: {host: intake, adapter: ftp, to: [erp], endpoint: {%s}}
  two: {host: other, adapter: ftp, to: [erp], endpoint: {%s}}
send_ports: {erp: {host: outbound, adapter: queue, endpoint: {broker: "nats://queue.example:4222"}}}
`, c.a, c.b)
			d, err := ParseDeployment("app.yaml", []byte(text), facts)
			said := fmt.Sprint(err)
			if err == nil {
				said = fmt.Sprint(d.Warnings)
			}
			if (err != nil) != (c.want == refusal) || !strings.Contains(said, c.want) || c.want == "" && strings.Contains(said, "mailbox") {
				t.Errorf("said %s, want %q", said, c.want)
			}
		})
	}
}
