package servers

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"testing"
	"time"
)

// javaTimeout limits one command of a Java client. It exceeds the clients' own timeouts.
const javaTimeout = 4 * time.Minute

// command calls a Java client (java/Commands.java), and decodes its answer into result, unless that is nil.
func (s *Server) command(t testing.TB, name string, request, result any) {
	t.Helper()
	body, err := json.Marshal(request)
	if err != nil {
		t.Fatal(err)
	}
	client := http.Client{Timeout: javaTimeout, Transport: &http.Transport{DisableKeepAlives: true}}
	response, err := client.Post("http://"+s.Address(0)+"/"+name, "application/json", bytes.NewReader(body))
	if err != nil {
		t.Fatalf("%s %s: %v", s.name, name, err)
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatalf("%s %s: %v", s.name, name, err)
	}
	if response.StatusCode != http.StatusOK {
		t.Fatalf("%s %s: %s", s.name, name, answer)
	}
	if err := json.Unmarshal(answer, &result); err != nil {
		t.Fatalf("%s %s: %v", s.name, name, err)
	}
}
