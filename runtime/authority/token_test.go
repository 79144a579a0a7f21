package authority_test

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/runtime/authority"
)

func TestTokenIsUniqueAndSurvivesCopying(t *testing.T) {
	token := authority.NewToken(authority.Pin{1, 2, 3})
	got, err := authority.ParseToken(" " + token.String() + "\r\n")
	check(t, err)
	if got != token {
		t.Errorf("got %v, want %v", got, token)
	}
	if authority.NewToken(token.Pin) == token {
		t.Error("two tokens have the same secret")
	}
}

func TestPartialTokenIsRejectedWithoutBeingQuoted(t *testing.T) {
	token := authority.NewToken(authority.Pin{1, 2, 3})
	text := token.String()
	secret := strings.TrimPrefix(token.Secret, "fairlead_join_")
	for i := range len(text) {
		for _, part := range []string{text[:i], text[i+1:]} {
			if _, err := authority.ParseToken(part); err == nil || strings.Contains(err.Error(), secret) {
				t.Fatalf("%q: got %v, want an error without the secret", part, err)
			}
		}
	}
}
