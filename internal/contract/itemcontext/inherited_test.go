package itemcontext

import (
	"maps"
	"testing"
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
