package send

import (
	"crypto/tls"
	"net/http"
	"testing"

	"github.com/fairlead-io/fairlead/plugins/internal/nettest"
	"github.com/fairlead-io/fairlead/sdk"
)

func TestFailuresSayWhoMayBeAtFault(t *testing.T) {
	guess := func(err error) bool { return sdk.IsDisconnected(err) && !sdk.IsThrottled(err) }
	for _, c := range []struct {
		status int // 0 for no response
		more   []any
		is     func(error) bool
	}{
		{429, nil, sdk.IsThrottled},
		{503, nil, guess},
		{401, []any{"headers", object{"Authorization": "Bearer fixed"}}, guess},
		{401, []any{"headers", object{"Authorization": "Bearer {{custom.token}}"}}, sdk.IsPermanent},
		{403, []any{"on_status", object{"pause": []int{403}}}, sdk.IsThrottled},
		{504, nil, sdk.IsUnanswered},
		{0, nil, sdk.IsUnanswered},
	} {
		s := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			if c.status == 0 {
				panic(http.ErrAbortHandler)
			}
			w.WriteHeader(c.status)
		})
		if err := newSink(t, s.URL, c.more...).Send(t.Context(), message("order", "custom.token", "expired")); !c.is(err) {
			t.Errorf("%d with %v: %v has the wrong kind", c.status, c.more, err)
		}
	}
}

func TestFailedLoginIsNotTheMessagesFault(t *testing.T) {
	answers := func(status int) string {
		return serve(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }).URL
	}
	refuses := answers(http.StatusUnauthorized)
	proxy := answers(http.StatusProxyAuthRequired)
	certificate, caFile, _ := newCertificate(t)
	mutualTLS := serveMutualTLS(t, certificate, tls.VersionTLS13).URL
	bearer := []any{"auth", "bearer", "token", "expired"}
	ntlm := []any{"auth", "ntlm", "user", "u", "password", "wrong"}
	const tenant = "/{{custom.tenant}}"
	for name, c := range map[string]struct {
		url       string
		more      []any
		blameless bool
	}{
		"proxy login":        {refuses + tenant, []any{"proxy", proxy, "proxy_user", "u", "proxy_password", "wrong"}, true},
		"token endpoint":     {refuses + tenant, []any{"auth", "oauth2", "token_url", refuses, "client_id", "id", "client_secret", "wrong"}, true},
		"client certificate": {mutualTLS + tenant, []any{"ca_file", caFile}, true},
		"407":                {proxy + tenant, nil, true},
		"401":                {refuses, bearer, false},
		"NTLM":               {refuses, ntlm, false},
		"401 without auth":   {refuses, nil, false},
	} {
		err := expect(t, newSink(t, c.url, c.more...), message("order", "custom.tenant", "acme"), pause)
		if nettest.IsConnectFailed(err) != c.blameless {
			t.Errorf("%s: got %v, want ConnectFailed = %v", name, err, c.blameless)
		}
	}
}
