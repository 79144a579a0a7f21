package amqp091

import (
	"fmt"
	"reflect"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/queue/internal/mq"
)

func mismatch(property, current string) string {
	return fmt.Sprintf("PRECONDITION_FAILED - inequivalent arg '%s' for queue 'q' in vhost '/': received none but current is %s", property, current)
}

func TestQueueFlagsAreLearnedFromRefusals(t *testing.T) {
	for reason, want := range map[string]declaration{
		mismatch("durable", "'false'"):    {transient: true},
		mismatch("auto_delete", "'true'"): {autoDelete: true},
	} {
		var got declaration
		if !got.learn(reason) || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %+v, want %+v", reason, got, want)
		}
	}
}

func TestQueueArgumentsAreLearnedFromRefusals(t *testing.T) {
	for current, want := range map[string]any{
		"'10'":                               int64(10),
		"the value '10' of type 'signedint'": int64(10),
		"the value '10' of type 'longstr'":   "10",
		"the value '' of type 'longstr'":     "",
		"the value 'true' of type 'bool'":    true,
		"none":                               nil,
	} {
		d := declaration{arguments: mq.QueueArguments{"x-a": "?"}}
		reason := mismatch("x-a", current)
		if !d.learn(reason) || d.arguments["x-a"] != want {
			t.Errorf("%s: got %#v, want %#v", current, d.arguments["x-a"], want)
		}
		if d.learn(reason) {
			t.Errorf("%s: a repeated refusal did not end the probing", current)
		}
	}
}
