package mail

import (
	"errors"
	"strings"
	"testing"
)

func TestLoginErrorNamesTheProperty(t *testing.T) {
	for reply, want := range map[string]string{"no valid SSL certificate": "check client_certificate", "login failed": "check user"} {
		if err := (Server{}).LoginError(errors.New(reply), "user"); !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
