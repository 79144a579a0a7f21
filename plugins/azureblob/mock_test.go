package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/nettest"
	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	ot "github.com/fairlead-io/fairlead/plugins/internal/objects/objecttest"
	"github.com/fairlead-io/fairlead/sdk"
)

func withRequestID(handler http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("x-ms-request-id", "1")
		handler(w, r)
	}
}

func mock(t *testing.T, handler http.HandlerFunc) properties {
	return properties{"url": "http://" + ot.Mock(t, withRequestID(handler)), "container": "edi", "sas_token": "?sv=1&sig=dummy%2Bsignature"}
}

func TestCommitIsSentOnceAndErrorsHideTheSignature(t *testing.T) {
	inDoubt := func(err error) bool { return err != nil && !sdk.IsDisconnected(err) && !sdk.IsPermanent(err) }
	for _, c := range []struct {
		status int
		code   string
		is     func(error) bool
	}{
		{503, "ServerBusy", sdk.IsThrottled}, {403, "AuthenticationFailed", sdk.IsDisconnected}, {404, "ContainerNotFound", sdk.IsDisconnected},
		{412, "LeaseIdMissing", sdk.IsBusy}, {500, "OperationTimedOut", inDoubt}, {502, "dummy+signature", inDoubt}, {0, "", inDoubt},
	} {
		var requests atomic.Int32
		s := open(t, ot.With(mock(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Query().Get("sig") == "dummy+signature" && r.Header.Get("x-ms-access-tier") == "Cool" && r.Header.Get("x-ms-encryption-scope") == "edi" {
				requests.Add(1)
			}
			if c.status == 0 {
				panic(http.ErrAbortHandler)
			}
			w.Header().Set("x-ms-error-code", c.code)
			http.Error(w, r.URL.String(), c.status)
		}), properties{"access_tier": "Cool", "encryption_scope": "edi"}))
		err := s.Complete(t.Context(), objects.Upload{Key: "a"}, objects.Write{}, []string{"x"})
		if !c.is(err) || requests.Load() != 1 || strings.Contains(err.Error(), "dummy") {
			t.Errorf("%d %s: %v after %d requests", c.status, c.code, err, requests.Load())
		}
	}
}

func TestListingSkipsWhatCannotBeRead(t *testing.T) {
	h := ot.Start(t, adapter(), true, mock(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("marker") == "" {
			fmt.Fprint(w, "<R><Blobs/><NextMarker>2</NextMarker></R>")
			return
		}
		io.WriteString(w, `<R><Blobs><Blob><Name Encoded="true">a%EF%BF%BF</Name></Blob>
			<Blob><Name>folder</Name><Metadata><hdi_isfolder>true</hdi_isfolder></Metadata></Blob>
			<Blob><Name>cold</Name><Properties><AccessTier>Archive</AccessTier></Properties></Blob>
			<Blob><Name>copy</Name><Properties><CopyStatus>pending</CopyStatus></Properties></Blob></Blobs></R>`)
	}))
	items := h.List(ot.Endpoint)
	ot.Equal(t, len(items), 1)
	ot.Equal(t, items[0].Context["azureblob.name"], "a\uffff")
	for _, name := range []string{"cold", "copy"} {
		ot.Equal(t, strings.Contains(h.WaitLeftOut(ot.Endpoint, name), "cannot be read"), true)
	}
}

func TestCopyWaitsForItsOutcome(t *testing.T) {
	for _, outcome := range []string{"success", "failed"} {
		var requests atomic.Int32
		s := open(t, mock(t, func(w http.ResponseWriter, _ *http.Request) {
			i := requests.Add(1) - 1
			w.Header().Set("x-ms-copy-status", []string{"", "pending", outcome}[i])
			w.WriteHeader([]int{404, 202, 200}[i])
		}))
		ot.Equal(t, s.Copy(t.Context(), objects.Object{Key: "from"}, "to") == nil, outcome == "success")
	}
}

func TestAccessTokens(t *testing.T) {
	var logins atomic.Int32
	entra := "http://" + ot.Mock(t, func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("scope") == storageScope || r.FormValue("client_id") == "managed" {
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprintf(w, `{"access_token": "token%d", "token_type": "Bearer", "expires_in": 3600}`, logins.Add(1))
		}
	})
	// With these variables, the SDK uses App Service's protocol at the mock, and no metadata service.
	for name, value := range map[string]string{"IDENTITY_ENDPOINT": entra, "IDENTITY_HEADER": "dummy", "IDENTITY_SERVER_THUMBPRINT": "", "AZURE_FEDERATED_TOKEN_FILE": ""} {
		t.Setenv(name, value)
	}
	server := httptest.NewTLSServer(withRequestID(func(w http.ResponseWriter, r *http.Request) {
		if login := r.Header.Get("Authorization"); login != "Bearer token2" && login != "Bearer token3" {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	defer server.Close()
	none := properties{"url": server.URL, "container": "edi", "insecure_skip_verify": true}
	_, err := ot.Decode[sendProperties](none)
	ot.Equal(t, err != nil, true)
	principal := open(t, ot.With(none, properties{"token_url": entra, "client_id": "app", "client_secret": "dummy"}))
	_, err = principal.Stat(t.Context(), "a")
	ot.Equal(t, nettest.IsConnectFailed(err), true)
	noToken := open(t, ot.With(none, properties{"token_url": entra, "client_id": "app", "client_secret": "dummy", "scope": "other"}))
	_, err = noToken.Stat(t.Context(), "a")
	ot.Equal(t, nettest.IsConnectFailed(err), true)
	for _, s := range []*store{principal, open(t, ot.With(none, properties{"platform_identity": true, "identity_id": "managed"}))} {
		_, err = s.Stat(t.Context(), "a")
		ot.Check(t, err)
	}
}

func TestGatewayPagesProveNothing(t *testing.T) {
	ot.GatewayPages(t, func(address string) objects.Store {
		return open(t, ot.With(mock(t, nil), properties{"url": "http://" + address}))
	})
}
