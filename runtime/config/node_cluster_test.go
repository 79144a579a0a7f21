package config

import (
	"maps"
	"strings"
	"testing"
	"time"
)

func mustEdit(t *testing.T, v ClusterValues, e ClusterEdit) ClusterValues {
	t.Helper()
	edited, err := v.Edit(e)
	if err != nil {
		t.Fatal(err)
	}
	return edited
}

func assignments(pairs ...string) ClusterEdit {
	e := ClusterEdit{Set: map[string]string{}}
	for _, pair := range pairs {
		key, value, _ := strings.Cut(pair, "=")
		e.Set[key] = value
	}
	return e
}

const signInFile = "sign_in: {issuer: https://login.example, client_id: edi, roles: {admins: admin, staff.eu: viewer}}\n"

func TestClusterValuesAreEditedByKeyEntryAndSection(t *testing.T) {
	var v ClusterValues
	for _, step := range []struct {
		edit ClusterEdit
		want map[string]string // changes since the step before; "" removes a key
	}{
		{assignments("queue_server.enabled=true", "queue_server.max_bytes=107374182400"),
			map[string]string{"queue_server.enabled": "true", "queue_server.max_bytes": "107374182400"}},
		{ClusterEdit{File: []byte(signInFile), FileName: "s.yaml"}, map[string]string{
			"listen.http_access": "token", "sign_in.issuer": "https://login.example", "sign_in.client_id": "edi", "sign_in.roles": "admins=admin,staff.eu=viewer"}},
		{assignments("sign_in.roles.night.eu=operator"), map[string]string{"sign_in.roles": "admins=admin,night.eu=operator,staff.eu=viewer"}},
		{ClusterEdit{Unset: []string{"sign_in.roles.staff.eu"}}, map[string]string{"sign_in.roles": "admins=admin,night.eu=operator"}},
		{assignments("sign_in.roles=root=admin"), map[string]string{"sign_in.roles": "root=admin"}},
		// The API stays closed.
		{ClusterEdit{Unset: []string{"sign_in"}}, map[string]string{"sign_in.issuer": "", "sign_in.client_id": "", "sign_in.roles": ""}},
		{assignments("notify.url=https://chat.example/T0/key", "notify.authorization=${secret:chat}"),
			map[string]string{"notify.url": "(hidden)", "notify.authorization": "${secret:chat}"}},
		{assignments("notify.smtp=mail:25", "notify.from=a@example.com"), map[string]string{"notify.smtp": "mail:25", "notify.from": "a@example.com"}},
		{ClusterEdit{File: []byte(`notify: {smtp: "mail:25", from: a@example.com, to: [b@example.com, c@example.com], password: "x${env:A}"}`)}, map[string]string{
			"notify.url": "", "notify.authorization": "", "notify.smtp": "mail:25", "notify.from": "a@example.com",
			"notify.to": "b@example.com,c@example.com", "notify.password": "(hidden)"}},
	} {
		want := v.Display()
		maps.Copy(want, step.want)
		maps.DeleteFunc(want, func(_, value string) bool { return value == "" })
		if v = mustEdit(t, v, step.edit); !maps.Equal(v.Display(), want) {
			t.Fatalf("after %+v:\n got %v\nwant %v", step.edit, v.Display(), want)
		}
	}
}

func TestInvalidClusterValuesAreRefusedWithoutRepeatingSecrets(t *testing.T) {
	file := func(text string) ClusterEdit { return ClusterEdit{FileName: "s.yaml", File: []byte(text)} }
	for want, edit := range map[string]ClusterEdit{
		"listen.http: is not a cluster-wide setting; set it in each node's file": assignments("listen.http=127.0.0.1:1"),
		"queue_server.listen: is not a cluster-wide setting":                     assignments("queue_server.listen=127.0.0.1:1"),
		"notify.ulr: is not a cluster-wide setting; use notify.":                 assignments("notify.ulr=https://4711"),
		"s.yaml:1:1: tls: is not a cluster-wide setting":                         file("tls: {insecure: true}"),
		"node: is not a cluster-wide setting":                                    {Unset: []string{"node"}},
		"fairlead cluster unset listen.http_access":                              assignments("listen.http_access="),
		"listen.http_access: ":                                                   assignments("listen.http_access=closed"),
		"queue_server.servers: cannot be 2":                                      assignments("queue_server.servers=2"),
		"queue_server.enabled: ":                                                 assignments("queue_server.enabled=perhaps"),
		"notify.url: is not an HTTP or HTTPS URL":                                assignments("notify.url=ftp://4711"),
		"notify.password: ":                                                      assignments("notify.password=4711${"),
		"s.yaml:1:10: notify.password":                                           file("notify: {password: [4711]}"),
		"notify: has no destination":                                             assignments("notify.user=edi"),
		"sign_in: has no issuer":                                                 assignments("sign_in.claim=roles"),
		"sign_in requires authentication":                                        file(signInFile + "listen: {http_access: open}"),
		"the file is empty":                                                      file(""),
	} {
		if _, err := (ClusterValues{}).Edit(edit); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "4711") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestClusterValuesOverrideTheNodeFileButNeverOpenIt(t *testing.T) {
	apply := func(file string, e ClusterEdit) *Node {
		t.Helper()
		n, err := ParseNode("node.yaml", []byte(file+"\nnode: {name: a}"))
		if err == nil {
			n, err = n.WithCluster(mustEdit(t, nil, e))
		}
		if err != nil {
			t.Fatal(err)
		}
		return n
	}
	for _, c := range []struct {
		file, cluster string
		closed        bool
	}{
		{"", "listen.http_access=open", false},
		{"", "history.max_age=1d", true},
		{"listen: {http_access: open}", "history.max_age=1d", false},
		{"", "listen.http_access=token", true},
		{"listen: {http_access: open}", "listen.http_access=token", true},
		{"listen: {http_access: token}", "listen.http_access=open", true},
		{signInFile, "listen.http_access=open", true},
	} {
		if n := apply(c.file, assignments(c.cluster)); n.RequiresAuthentication() != c.closed {
			t.Errorf("file %q and cluster %q give http_access %q", c.file, c.cluster, n.Listen.HTTPAccess)
		}
	}
	if n := apply("notify: {url: https://old.example, authorization: old}", assignments("notify.url=https://new.example")).Notify; n.URL.Reveal() != "https://new.example" || n.Authorization != "" {
		t.Errorf("the node file's notify section is still used: %+v", n)
	}
	n := apply("listen: {cluster: \"127.0.0.1:9001\"}\nqueue_server: {servers: 3}", assignments("queue_server.enabled=true"))
	if q := n.QueueServer; !q.Enabled || q.Servers != 3 || q.Listen != "127.0.0.1:9003" || q.MaxBytes != DefaultQueueBytes {
		t.Errorf("queue_server is %+v", q)
	}
}

func TestNodeLimitsAcceptUnits(t *testing.T) {
	v := mustEdit(t, nil, assignments("history.max_age=30d", "history.max_bytes=2GiB", "queue_server.max_bytes=1GiB"))
	want := ClusterValues{"history.max_age": `"720h0m0s"`, "history.max_bytes": "2147483648", "queue_server.max_bytes": "1073741824"}
	if !maps.Equal(v, want) {
		t.Errorf("got %v, want %v", v, want)
	}
	if _, err := v.Edit(assignments("history.max_bytes=2GB")); err == nil || !strings.Contains(err.Error(), "ambiguous") {
		t.Errorf("2GB: got %v, want it refused as ambiguous", err)
	}
	n, err := ParseNode("node.yaml", []byte("node: {name: node-a}\nhistory: {max_age: 30d, max_bytes: 2GiB}"), Offline())
	if err != nil {
		t.Fatal(err)
	}
	if time.Duration(n.History.MaxAge) != 720*time.Hour || n.History.MaxBytes != 2<<30 {
		t.Errorf("the node file has %+v", n.History)
	}
}

func TestEditKeepsTheKeysOfANewerRelease(t *testing.T) {
	v, err := ClusterValues{"future.limit": "1", "history.future": "2"}.Edit(ClusterEdit{Set: map[string]string{"journal.max_bytes": "8GiB"}, Unset: []string{"history.future"}})
	if err != nil || len(v) != 2 || v["future.limit"] != "1" || v["journal.max_bytes"] != "8589934592" {
		t.Errorf("got %v, %v", v, err)
	}
}
