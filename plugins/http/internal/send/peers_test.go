package send

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/integration/servers"
)

func TestNginx(t *testing.T) {
	t.Parallel()
	nginx := servers.Start(t, "nginx", "EXTRA=location /old/ { return 308 /new/moved; } location /sso/ { return 302 /login; }")
	put := func(url string, pairs ...any) *sink {
		return newSink(t, url, append([]any{"method", "PUT"}, pairs...)...)
	}
	plain, login := "http://"+nginx.Address(0), []any{"auth", "basic", "user", "tester", "password", "secret"}
	body := strings.Repeat("0123456789", 100_000)
	s := put(plain+"/in/{{custom.name}}", login...)
	expect(t, s, message(body, "custom.name", "größe 50%?.txt"), delivered)
	expect(t, s, message(body, "custom.name", "../escaped"), permanent)
	expect(t, s, message(body+body+body, "custom.name", "large"), permanent, "413")
	expect(t, put(plain+"/in/x"), message(body), pause, "401", "set auth")
	expect(t, put(plain+"/old/x", login...), message(body), delivered)
	expect(t, put(plain+"/sso/x", login...), message(body), inDoubt, "302")
	expect(t, put("https://"+nginx.Address(1)+"/tls", mutual(t, nginx.Info["cert"], nginx.Info["key"])...), message(body), delivered)
	for _, name := range []string{"in/größe 50%?.txt", "new/moved", "tls"} {
		if readFile(t, filepath.Join(nginx.Data, name)) != body {
			t.Errorf("%s has other content", name)
		}
	}
	if all, _ := os.ReadDir(nginx.Data); len(all) != 3 {
		t.Errorf("nginx stored %v, want in, new and tls", all)
	}
}

// zeep calls a service directly and then through the sink. The service and zeep must see the same.
func TestZeep(t *testing.T) {
	const python = "/usr/bin/python3"
	if _, err := os.Stat("/usr/lib/python3/dist-packages/zeep"); err != nil || testing.Short() {
		t.Skip("needs python3-zeep")
	}
	t.Parallel()
	service := serve(t, func(w http.ResponseWriter, r *http.Request) {
		namespace, refusal := envelope11, fault11("s:Client")
		if r.URL.Path == "/1.2" {
			namespace, refusal = envelope12, fault12("s:Sender")
		}
		w.Header().Set("Content-Type", r.Header.Get("Content-Type"))
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), "unknown") {
			w.WriteHeader(http.StatusInternalServerError)
			fmt.Fprint(w, refusal)
			return
		}
		fmt.Fprint(w, envelope(namespace, `<Status xmlns="urn:orders">shipped</Status>`))
	})
	args := []string{"testdata/orders.py", service.URL}
	for _, version := range []string{"1.1", "1.2"} {
		solicit := solicitor(t, service.URL+"/"+version, "soap", version)
		args = append(args, serve(t, func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			reply, err := solicit(string(body), r.Header.Get("Content-Type"), map[string]string{"http.header.soapaction": r.Header.Get("Soapaction")})
			if reply == nil {
				t.Errorf("no response: %v", err)
				return
			}
			status, _ := strconv.Atoi(reply.Context["http.status"])
			w.Header().Set("Content-Type", reply.ContentType)
			w.WriteHeader(status)
			w.Write(reply.Body)
		}).URL)
	}
	out, err := exec.CommandContext(t.Context(), python, args...).CombinedOutput()
	if want := strings.Repeat("shipped\nfault: no such order\n", 4); err != nil || string(out) != want {
		t.Fatalf("zeep: %v\n%s", err, out)
	}
	seen := service.requests()
	for _, i := range []int{0, 1, 4, 5} {
		direct, relayed := seen[i], seen[i+2]
		if direct.body != relayed.body || direct.Header.Get("Content-Type") != relayed.Header.Get("Content-Type") ||
			i < 4 && direct.Header.Get("Soapaction") != relayed.Header.Get("Soapaction") {
			t.Errorf("zeep sent %v, but the sink sent %v", direct.Header, relayed.Header)
		}
	}
}
