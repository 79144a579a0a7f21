package console

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"github.com/fairlead-io/fairlead/internal/testkit/chromium"
	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

const clientSecret = "the-client-secret"

// startIssuer starts an identity provider whose page has a link for each group that the user can be in.
// Its host name differs from the node's, so that the browser applies its rules for other sites.
func startIssuer(t *testing.T) (address string) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	keys := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "one", Algorithm: oidc.RS256}}}
	mux := http.NewServeMux()
	server := httptest.NewUnstartedServer(mux)
	address = "http://" + strings.Replace(server.Listener.Addr().String(), "127.0.0.1", "localhost", 1)
	keys.SetIssuer(address)

	var mu sync.Mutex
	var request url.Values
	mux.Handle("/", keys)
	mux.HandleFunc("GET /auth", func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		request = r.URL.Query()
		fmt.Fprint(w, "<!doctype html><main>")
		for _, group := range []string{"chiefs", "guests"} {
			back := request.Get("redirect_uri") + "?" + url.Values{"code": {group}, "state": {request.Get("state")}}.Encode()
			fmt.Fprintf(w, `<a href="%s">%s</a> `, html.EscapeString(back), group)
		}
	})
	mux.HandleFunc("POST /token", func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		_, secret, _ := r.BasicAuth()
		proof := sha256.Sum256([]byte(r.PostFormValue("code_verifier")))
		if secret != clientSecret || base64.RawURLEncoding.EncodeToString(proof[:]) != request.Get("code_challenge") {
			http.Error(w, `{"error":"invalid_grant"}`, http.StatusBadRequest)
			return
		}
		claims, _ := json.Marshal(map[string]any{
			"iss": address, "aud": "fairlead", "sub": "17", "exp": time.Now().Add(time.Hour).Unix(), "nonce": request.Get("nonce"),
			"email": "anna@example.com", "email_verified": true, "groups": []string{r.PostFormValue("code")},
		})
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(map[string]string{
			"access_token": "unused", "token_type": "Bearer", "id_token": oidctest.SignIDToken(key, "one", oidc.RS256, string(claims)),
		})
	})
	server.Start()
	t.Cleanup(server.Close)
	return address
}

func TestSignInOverHTTPSWithATokenAndOpenIDConnect(t *testing.T) {
	u := user{chromium.Start(t), t}
	m := testcluster.NewMachine(t)
	m.Create("cluster", "init", "edi", "--profile", testcluster.LongLeaseProfile)
	m.Start("FAIRLEAD_LISTEN__HTTP_TLS=true")
	n := &node{m, t, "https://" + m.Address(2)}
	writeFile(t, clientSecret, n.Dir, "login")
	n.AwaitSuccess("secret", "set", "login", "login")
	u.Call("Security.setIgnoreCertificateErrors", map[string]any{"ignore": true}, nil) // the browser lacks the cluster's CA

	u.signIn(n, "admin")
	var jar struct {
		Cookies []struct {
			Name             string
			Secure, HTTPOnly bool
		}
	}
	u.Call("Network.getCookies", nil, &jar)
	for _, c := range jar.Cookies {
		if c.Name != "fairlead_zone" && (!c.Secure || !c.HTTPOnly) {
			t.Errorf("the cookie %+v is not protected", c)
		}
	}

	issuer := startIssuer(t)
	u.Open(n.url + "/settings")
	u.fill("[name=set]", "sign_in.issuer="+issuer+"\nsign_in.client_id=fairlead\nsign_in.client_secret=${secret:login}\nsign_in.roles=chiefs=admin")
	u.click("Set for the cluster")
	u.sees("Unset all of sign_in")
	u.Run(`document.querySelector("form.who button").click()`)
	u.sees("Or use a cluster token")

	signInAs := func(group string) {
		u.Run("globalThis.leaving = true")
		u.Call("Page.navigate", map[string]any{"url": n.url + "/tokens"}, nil)
		u.click("Sign in with " + strings.TrimPrefix(issuer, "http://"))
		u.click(group)
	}
	signInAs("guests")
	u.sees("Your account has no role")
	signInAs("chiefs")
	u.Await(`location.pathname === "/tokens"`)
	u.sees("anna@example.com, admin")
	u.fill("[name=name]", "by-anna") // an admin route also needs the session's key
	u.click("Create")
	u.Await(`document.querySelector("form output").value.startsWith("fairlead_")`)
}
