package adapter

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestPropertyDefaults(t *testing.T) {
	r := decode[receiveProperties](t, map[string]any{"broker": "nats://b", "stream": "S", "consumer": "C"})
	if r.AckWait.D() != time.Minute || r.Prefetch != 0 || r.RetryDelay.D() != 5*time.Second || r.Timeout.D() != 10*time.Second {
		t.Errorf("receive defaults: %+v", r)
	}
	s := decode[sendProperties](t, map[string]any{"broker": "tls://a:1,tls://b:2", "stream": "S", "subject": "x.y"})
	if s.DuplicateWindow.D() != 2*time.Minute || s.Create || s.Timeout.D() != 10*time.Second {
		t.Errorf("send defaults: %+v", s)
	}
}

func TestInvalidPropertiesAreExplained(t *testing.T) {
	send := map[string]any{"broker": "nats://b:4222", "stream": "S", "subject": "s"}
	receive := map[string]any{"broker": "nats://b:4222", "stream": "S", "consumer": "C"}
	for name, c := range map[string]struct {
		base     map[string]any
		property string
		value    any
		want     string
	}{
		"another broker":      {send, "broker", "mqtt://user:secret@h:1883", "broker: scheme mqtt:// is not supported; the supported schemes are "},
		"second of two":       {send, "broker", "nats://h:1,mqtt://h", "mqtt:// is not supported"},
		"no stream":           {map[string]any{"broker": "nats://b:4222"}, "subject", "s", "stream: is required"},
		"star in the middle":  {send, "headers", []string{"ftp.*.x"}, "a prefix followed by *"},
		"no scheme":           {send, "broker", "localhost:4222", "use a URL such as nats://host:4222"},
		"no host":             {send, "broker", "nats://", "not a valid address"},
		"bad port":            {send, "broker", "nats://h:x", "not a valid address"},
		"credentials in it":   {send, "broker", "nats://u:secret@h:4222", "must not contain credentials"},
		"path":                {send, "broker", "nats://h:4222/x", "only a host and a port"},
		"stream with a dot":   {send, "stream", "A.B", "names must not contain"},
		"wildcard subject":    {send, "subject", "a.*", "wildcard"},
		"empty token":         {send, "subject", "a..b", "has an empty token"},
		"space in subject":    {send, "subject", "a b", "space or control"},
		"line break":          {send, "subject", "a\r\nPUB x 0", "space or control"},
		"password, no user":   {send, "password", "secret", "required when password is set"},
		"no timeout":          {send, "timeout", "0s", "greater than 0s"},
		"tiny window":         {send, "duplicate_window", "1ms", "the minimum is 100ms"},
		"keep ID, JetStream":  {send, "keep_message_id", true, "keep_message_id: is not supported"},
		"keep ID, Kafka":      {map[string]any{"broker": "kafka://b:9092", "topic": "t"}, "keep_message_id", true, "keep_message_id: is not supported"},
		"unknown":             {send, "subjects", "x", "subjects"},
		"consumer name":       {receive, "consumer", "a b", "names must not contain"},
		"> in the middle":     {receive, "subject", "a.>.b", "only allowed as the last token"},
		"short ack_wait":      {receive, "ack_wait", "10ms", "the minimum is 1s"},
		"negative prefetch":   {receive, "prefetch", -1, "between 0 and 1024"},
		"wildcard dead queue": {receive, "dead_letter_subject", "dead.>", "wildcard"},
	} {
		t.Run(name, func(t *testing.T) {
			properties := map[string]any{c.property: c.value}
			for k, v := range c.base {
				if k != c.property {
					properties[k] = v
				}
			}
			data, err := json.Marshal(properties)
			if err != nil {
				t.Fatal(err)
			}
			if _, has := c.base["consumer"]; has {
				_, err = sdk.DecodeProperties[receiveProperties](data)
			} else {
				_, err = sdk.DecodeProperties[sendProperties](data)
			}
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Fatalf("error %v, want one with %q", err, c.want)
			}
			if strings.Contains(err.Error(), "secret") {
				t.Errorf("error leaks the secret: %v", err)
			}
		})
	}
}

func TestWildcardSubjectsAreValidForReceiving(t *testing.T) {
	for _, subject := range []string{"a", "a.*.c", "a.>", ">"} {
		if err := checkSubject("subject", subject, true); err != nil {
			t.Error(err)
		}
	}
}

func decode[P any](t testing.TB, properties map[string]any) P {
	t.Helper()
	data, err := json.Marshal(properties)
	if err != nil {
		t.Fatal(err)
	}
	p, err := sdk.DecodeProperties[P](data)
	if err != nil {
		t.Fatal(err)
	}
	return p
}
