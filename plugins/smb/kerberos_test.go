package main

import (
	"encoding/base64"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/keytab"

	"github.com/fairlead-io/fairlead/integration/servers"
)

// keytabOf returns a keytab with a key that no KDC knows.
func keytabOf(t testing.TB, user string) []byte {
	t.Helper()
	table := keytab.New()
	check(t, table.AddEntry(user, "FAIRLEAD.TEST", "outdated", time.Now(), 2, etypeID.AES256_CTS_HMAC_SHA1_96))
	data, err := table.Marshal()
	check(t, err)
	return data
}

var encode = base64.StdEncoding.EncodeToString

func TestKerberos(t *testing.T) {
	t.Parallel()
	kdc := servers.Start(t, "kdc")
	root, other := startPair(t, "KDC="+kdc.Dir)
	table, err := os.ReadFile(kdc.Info["keytab"])
	check(t, err)
	login := func(properties map[string]any) map[string]any {
		return plus(properties, "password", "", "keytab", encode(table), "kdcs", []string{kdc.Address(0)})
	}
	t.Run("share", func(t *testing.T) {
		folder := root.another(t)
		roundTrip(t, plus(login(folder.with(nil)), "user", "Tester@fairlead.test"), folder)
	})
	t.Run("link to another server", func(t *testing.T) {
		folder := other.another(t)
		roundTrip(t, login(root.link(t, "edi", folder.target())), folder)
	})
	t.Run("namespace of the domain", func(t *testing.T) {
		folder := root.another(t)
		roundTrip(t, plus(login(folder.with(nil)), "address", fmt.Sprint("fairlead.test:", root.Port), "share", "alias"), folder)
	})
	t.Run("errors", func(t *testing.T) {
		good := login(root.with(nil))
		for remedy, properties := range map[string]map[string]any{
			"export it again":              plus(good, "keytab", encode(keytabOf(t, "tester"))),
			"account is unknown":           plus(good, "keytab", encode(keytabOf(t, "former")), "user", "former"),
			"register a service principal": plus(good, "address", fmt.Sprint("localhost:", root.Port)),
			"can reach a KDC":              plus(good, "kdcs", []string{kdc.Address(1)}),
			"set keytab":                   root.with(nil),
		} {
			_, err := newSource(t, properties).List(t.Context())
			wantPaused(t, err, remedy)
			wantPaused(t, newSink(t, properties).Send(t.Context(), message(t, "a", "order")), remedy)
		}
	})
}

func TestInvalidKerberosProperties(t *testing.T) {
	table := keytabOf(t, "svc")
	good := map[string]any{"address": "files01", "share": "edi", "user": "svc", "keytab": encode(table)[:40] + "\r\n" + encode(table)[40:]}
	_, err := decode[receiveProperties](t, good)
	check(t, err)
	for _, c := range []struct {
		change         []any
		property, want string
	}{
		{[]any{"keytab", string(table)}, "keytab", "base64 FILE"},
		{[]any{"keytab", encode(table[:len(table)-10])}, "keytab", "is not a valid keytab; create one with ktpass or ktutil, and encode it in base64"},
		{[]any{"user", "other"}, "user", "svc@FAIRLEAD.TEST"},
		{[]any{"password", "x"}, "password", "conflicts"},
		{[]any{"kdcs", []string{"a b"}}, "kdcs.0", "host:port"},
		{[]any{"keytab", "", "kdcs", []string{"dc1"}}, "kdcs", "without keytab"},
	} {
		_, err := decode[receiveProperties](t, plus(good, c.change...))
		wantProblem(t, err, c.property, c.want)
	}
}

func FuzzKeytab(f *testing.F) {
	f.Add(keytabOf(f, "svc"))
	f.Add([]byte{5, 2, 0, 0, 0, 4, 0xff, 0xff, 0xff, 0xff})
	f.Fuzz(func(t *testing.T, data []byte) {
		if _, err := parseKeytab(encode(data)); err != nil && !strings.HasSuffix(err.Error(), "encode it in base64") {
			t.Errorf("the error may contain keys: %v", err)
		}
	})
}
