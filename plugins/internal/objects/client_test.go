package objects_test

import (
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/plugins/internal/nettest"
	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	ot "github.com/fairlead-io/fairlead/plugins/internal/objects/objecttest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestDroppedRequestIsUnansweredAndOmitsTheSignature(t *testing.T) {
	address := ot.Mock(t, func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) })
	connection, err := ot.Decode[objects.Connection](ot.Properties{})
	ot.Check(t, err)
	client, err := connection.Open(t.Context())
	ot.Check(t, err)
	defer client.Close()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+address+"/a?sig=s3cret", nil)
	ot.Check(t, err)
	_, err = client.Do(request)
	if !sdk.IsUnanswered(err) || strings.Contains(err.Error(), "s3cret") {
		t.Errorf("got %v, want an unanswered request without the signature", err)
	}
}

func TestRefusedCertificateIsAFailedConnection(t *testing.T) {
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert, MinVersion: tls.VersionTLS13}
	server.StartTLS()
	defer server.Close()
	connection, err := ot.Decode[objects.Connection](ot.Properties{"insecure_skip_verify": true})
	ot.Check(t, err)
	client, err := connection.Open(t.Context())
	ot.Check(t, err)
	defer client.Close()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, server.URL, nil)
	ot.Check(t, err)
	await.Until(t, "the alert to arrive before the connection is reset", func() bool {
		_, err := client.Do(request)
		return nettest.IsConnectFailed(err)
	})
}

func TestConnectionIsNotReusedAfterARefusedUpload(t *testing.T) {
	for status, connections := range map[int]int{http.StatusOK: 1, http.StatusPreconditionFailed: 2} {
		address := ot.Mock(t, func(w http.ResponseWriter, r *http.Request) { http.Error(w, r.RemoteAddr, status) })
		connection, err := ot.Decode[objects.Connection](ot.Properties{})
		ot.Check(t, err)
		client, err := connection.Open(t.Context())
		ot.Check(t, err)
		defer client.Close()
		seen := map[string]bool{}
		for range 2 {
			request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+address, strings.NewReader("x"))
			ot.Check(t, err)
			resp, err := client.Do(request)
			ot.Check(t, err)
			from, err := io.ReadAll(resp.Body)
			ot.Check(t, err)
			ot.Check(t, resp.Body.Close())
			seen[string(from)] = true
		}
		ot.Equal(t, len(seen), connections)
	}
}
