package adapter

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestBatchPropertiesAreChecked(t *testing.T) {
	base := map[string]any{"broker": "kafka://h:1", "topic": "t", "consumer": "g"}
	for text, want := range map[string]string{
		`{}`:                     "",
		`{"messages":0}`:         "greater than 0",
		`{"separator":""}`:       "separator is 0 bytes long",
		`{"wiat":"1s"}`:          "wiat",
		`{"wait":"soon"}`:        "not a duration",
		`{"separator":"\r\n"}`:   "",
		`{"messages":"a dozen"}`: "whole number",

		`{"format":"records"}`:                  "",
		`{"format":"records","separator":";"}`:  "cannot be combined",
		`{"format":"records","bytes":20000000}`: "at most",
	} {
		base["batch"] = json.RawMessage(text)
		data, err := json.Marshal(base)
		if err != nil {
			t.Fatal(err)
		}
		p, err := sdk.DecodeProperties[receiveProperties](data)
		if want == "" && (err != nil || p.Batch.Bytes != 250_000 || p.Batch.Wait.D() != time.Second) || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
	_, err := sdk.DecodeProperties[receiveProperties]([]byte(`{"broker":"amqp://h:1","queue":"q","dead_letter_queue":"d","batch":{}}`))
	if err == nil || !strings.Contains(err.Error(), "batch: is not supported by amqp://") {
		t.Errorf("batches of RabbitMQ: %v", err)
	}
}
