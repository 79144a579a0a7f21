package main

import (
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	ot "github.com/fairlead-io/fairlead/plugins/internal/objects/objecttest"
)

func TestAssumedRoleIsRenewedBeforeItExpires(t *testing.T) {
	var logins atomic.Int32
	s := open(t, ot.With(mock(t, func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("Action") != "AssumeRole" {
			return
		}
		lifetime := time.Hour
		if logins.Add(1) == 1 {
			lifetime = 50 * time.Second // as if most of the hour had passed
		}
		fmt.Fprintf(w, `<R><AssumeRoleResult><Credentials><AccessKeyId>role</AccessKeyId><SecretAccessKey>s</SecretAccessKey>
			<SessionToken>dummy</SessionToken><Expiration>%s</Expiration></Credentials></AssumeRoleResult></R>`, time.Now().Add(lifetime).UTC().Format(time.RFC3339))
	}), properties{"role_arn": "arn:aws:iam::1:role/edi"}))
	for range 3 {
		ot.Check(t, s.Delete(t.Context(), "a", ""))
	}
	ot.Equal(t, logins.Load(), 2)
}
