package console

import (
	"fmt"
	"net/http"

	"github.com/fairlead-io/fairlead/internal/testkit/await"
)

// staysSignedInOnAnotherNode sends the browser's credentials to both nodes, as a load balancer would.
func staysSignedInOnAnotherNode(u user, first, other *node) {
	u.signInWith(first, "roaming", "--role", "admin")
	var jar struct {
		Cookies []struct{ Name, Value string }
	}
	u.Call("Network.getCookies", nil, &jar)
	key := fmt.Sprint(u.Run(`localStorage.getItem("fairlead-session-key")`))
	status := func(n *node, key string) int {
		r, err := http.NewRequestWithContext(u.t.Context(), http.MethodGet, n.url+"/v1/deployments/1", nil)
		must(u.t, err)
		for _, c := range jar.Cookies {
			r.AddCookie(&http.Cookie{Name: c.Name, Value: c.Value})
		}
		r.Header.Set("Fairlead-Session-Key", key)
		response, err := httpClient.Do(r)
		must(u.t, err)
		response.Body.Close()
		return response.StatusCode
	}
	await.Until(u.t, "the other node accepts the session", func() bool { return status(other, key) == http.StatusOK })
	if got := status(other, ""); got != http.StatusForbidden {
		u.t.Errorf("an admin route without the session's key: got status %d", got)
	}
	u.Open(other.url + "/")
	u.sees("token roaming")
	u.Open(other.url + "/tokens") // the browser has the cookie for this port too, but not the key
	u.sees("You signed in at another address")
	u.doesNotSee("Revoke", "Create a token")
	u.inspect("other-address")
	u.Run(`document.querySelector("form.who button").click()`)
	await.Until(u.t, "the sign-out reaches both nodes", func() bool {
		return status(first, key) == http.StatusUnauthorized && status(other, key) == http.StatusUnauthorized
	})
}
