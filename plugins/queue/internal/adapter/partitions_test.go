package adapter

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk"
)

func TestPartitionsAcceptListOrAll(t *testing.T) {
	for value, right := range map[any]bool{"all": true, "some": false, 3: false, -1: false} {
		for _, written := range []any{value, []any{value}} {
			_, list := written.([]any)
			data, err := json.Marshal(map[string]any{"broker": "kafka://broker:9092", "topic": "t", "consumer": "c", "partitions": written})
			if err != nil {
				t.Fatal(err)
			}
			want := right && !list || list && value == 3
			if _, err := sdk.DecodeProperties[receiveProperties](data); (err == nil) != want || err != nil && !strings.Contains(err.Error(), "must be all or a list") {
				t.Errorf("partitions: %v: %v", written, err)
			}
		}
	}
}
