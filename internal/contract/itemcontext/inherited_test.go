package itemcontext

import (
	"maps"
	"testing"

	"github.com/fairlead-io/fairlead/internal/contract/credential"
)

func TestAResponseInheritsNoCredentials(t *testing.T) {
	want := map[string]string{"edi.st01": "850", "sql.column.id": "7", "http.header.x-tenant": "eu", "http.query.code": "DE", Part: "2"}
	message := map[string]string{
		"http.header.authorization": "Basic YTpi", "http.header.x-forwarded": "Bearer abc", "http.query.api_key": "k", "http.query": "dry_run=1&api%5Fkey=k&code=DE",
		"http.header.content-length": "9", "http.status": "404", ParentID: "id", ErrorReason: "failed",
	}
	maps.Copy(message, want)
	want["http.query"] = "dry_run=1&code=DE"
	if got := Inherited(message, map[string]string{"http.status": "200"}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestAResponseInheritsABrokersHeadersUnlessTheyAreDeclared(t *testing.T) {
	credential.Declare(credential.Names{"pin", "Kafka-Key"})
	defer credential.Declare(nil)
	want := map[string]string{KafkaKey: "7", SpringReplyTopic: "r", KafkaCorrelation: "c", "queue.header.code": "DE", "queue.header.cardToken": "t", "queue.header.content-owner": "o"}
	message := map[string]string{"queue.header.pin": "1234", "http.header.kafka-key": "k"}
	maps.Copy(message, want)
	if got := Inherited(message, nil); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
