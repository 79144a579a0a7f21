package adapter

import (
	"fmt"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/steps/checkwarning"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestCompositionsAndTopicsAreValidated(t *testing.T) {
	port := func(properties string) error {
		_, err := sdk.DecodeProperties[sendProperties]([]byte(`{"broker": "amqp1://b:1", "queue": "q", ` + properties + "}"))
		return err
	}
	location := func(properties string) error {
		_, err := sdk.DecodeProperties[receiveProperties]([]byte(`{"broker": "amqp1://b:1", "dead_letter_queue": "d", ` + properties + "}"))
		return err
	}
	const topics = `"queue": "", "topic": "{{custom.a}}", "destinations": `
	for _, c := range []struct {
		err  error
		want string
	}{
		{port(`"properties": {"priority": "{{queue.priority}}"}`), "<nil>"},
		{port(`"properties": {"priority": 300}`), "properties.priority: must be between"},
		{port(`"set_headers": {"n": "x"}, "header_types": {"n": "int32"}`), "set_headers.n: must be of the type int32"},
		{port(`"header_types": {"n": "int32"}`), "is not in set_headers"},
		{port(`"set_headers": {"JMSType": "x"}`), "set properties.type instead"},
		{port(`"set_headers": {"Nats-Msg-Id": "x"}`), "is reserved"},
		{port(`"set_headers": {"_AMQ_DUPL_ID": "x"}`), "would keep only the first"},
		{port(`"key": "a", "group_id": "b"`), "same field"},
		{port(`"broker": "embedded:", "reply_addresses": ["a"]`), "reply_addresses: is not supported"},
		{port(`"topic": "t"`), "cannot be combined with queue"},
		{port(`"destinations": ["a"]`), "requires a placeholder"},
		{port(`"broker": "embedded:", "subject": "{{custom.a}}", "destinations": ["*"]`), "subject: is not supported"},
		{port(topics + `["a"]`), "<nil>"},
		{port(topics + `["a"], "topic": "{{custom.a"`), "topic: "},
		{port(topics + `["a.#"]`), "does not support the wildcards"},
		{port(topics + `["a.*"]`), "list each topic"},
		{port(topics + `["a.*"], "allow_loss": true`), "<nil>"},
		{port(topics + `["a"], "broker": "kafka://b:1", "split": {}`), "cannot be combined with split"},
		{location(`"topic": "t"`), "consumer: is required"},
		{location(`"topic": "t", "allow_loss": true`), "<nil>"},
		{location(`"queue": "topic://t"`), "consumer: is required"},
		{location(`"queue": "topic://t", "allow_loss": true`), "<nil>"},
		{location(`"queue": "topic://t", "consumer": "c"`), "<nil>"},
		{location(`"queue": "q", "consumer": "c"`), "set topic instead"},
		{location(`"broker": "amqp://b:1", "queue": "q", "body": "json"`), "body: is not supported"},
	} {
		if !strings.Contains(fmt.Sprint(c.err), c.want) {
			t.Errorf("got %v, want %q", c.err, c.want)
		}
	}
}

func TestOnlyAFullNameSendsACredential(t *testing.T) {
	p := sendProperties{Headers: &[]string{"*", "http.query.page_token"}}
	if !p.omitsCredential("http.query.api_key") || p.omitsCredential("http.query.page_token") {
		t.Error("want only the credential that headers lists by its full name to be sent")
	}
}

func TestTimeToLiveWarnsWhereTheBrokerIgnoresIt(t *testing.T) {
	for endpoint, ignored := range map[string]bool{
		`"broker": "embedded:", "queue": "q"`:                   true,
		`"broker": "nats://b:1", "stream": "S", "subject": "s"`: true,
		`"broker": "kafka://b:1", "topic": "t"`:                 true,
		`"broker": "amqp://b:1", "queue": "q"`:                  false,
		`"broker": "amqp1://b:1", "queue": "q"`:                 false,
	} {
		check := func(property string) error {
			_, err := sdk.DecodeProperties[sendProperties](fmt.Appendf(nil, `{%s, "properties": {%q: "5s"}}`, endpoint, property))
			return err
		}
		t.Setenv(checkwarning.Env, "")
		if err := check("time_to_live"); err != nil {
			t.Errorf("%s: the port cannot start: %v", endpoint, err)
		}
		t.Setenv(checkwarning.Env, "1")
		want := "<nil>"
		if ignored {
			want = "properties.time_to_live: " + checkwarning.Prefix
		}
		if got := fmt.Sprint(check("time_to_live")); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", endpoint, got, want)
		}
		if err := check("type"); err != nil {
			t.Errorf("%s without time_to_live: got %v", endpoint, err)
		}
	}
}

func TestAHeaderThatJMSClientsCannotSeeIsAWarning(t *testing.T) {
	check := func(broker, name string) error {
		_, err := sdk.DecodeProperties[sendProperties](fmt.Appendf(nil, `{"broker": %q, "queue": "q", "set_headers": {%q: "x"}}`, broker, name))
		return err
	}
	t.Setenv(checkwarning.Env, "1")
	for name, hidden := range map[string]bool{
		"X-Tenant": true, "trace.id": true, "1st": true, "NOT": true, "X_Tenant": false, "größe2": false, "$a": false, "_a": false,
	} {
		err := check("amqp1://b:1", name)
		if warned := strings.Contains(fmt.Sprint(err), "set_headers."+name+": "+checkwarning.Prefix); warned != hidden || !hidden && err != nil {
			t.Errorf("%s: got %v, want a warning: %t", name, err, hidden)
		}
	}
	if err := check("amqp://b:1", "X-Tenant"); err != nil {
		t.Errorf("AMQP 0-9-1: got %v", err)
	}
	t.Setenv(checkwarning.Env, "")
	if err := check("amqp1://b:1", "X-Tenant"); err != nil {
		t.Errorf("the port cannot start: %v", err)
	}
}
