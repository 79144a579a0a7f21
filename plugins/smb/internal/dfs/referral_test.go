package dfs

import (
	"crypto/aes"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"
	"time"
	"unicode/utf16"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
)

var asked = Path{"corp.example", "dfs", "edi", "in"}

// response encodes a referral of version 4 for \corp.example\dfs\edi, as Windows does. A target
// that starts with + begins a new target set.
func response(targets ...string) []byte {
	const size = 34
	b := pack(uint16(2*len(asked[:3].wire())), uint16(len(targets)), uint32(targetFailback))
	var texts []byte
	for i, target := range targets {
		var flags uint16
		if rest, ok := strings.CutPrefix(target, "+"); ok {
			target, flags = rest, targetSetBoundary
		}
		address := uint16(size*(len(targets)-i) + len(texts))
		b = append(b, pack(uint16(4), uint16(size), uint16(0), flags, uint32(1800), uint32(0), address, [16]byte{})...)
		texts = appendText(texts, utf16.Encode([]rune(target+"\x00")))
	}
	return append(b, texts...)
}

func TestTargetsOfEqualPriorityAreSorted(t *testing.T) {
	r, err := parseReferral(asked, response(`+\fs9\edi`, `\FS8\edi\sub`, `+\fs2\edi`, `\fs1\edi`))
	want := `{\\corp.example\dfs\edi [\\FS8\edi\sub \\fs9\edi \\fs1\edi \\fs2\edi] 30m0s true}`
	if got := fmt.Sprint(r); err != nil || got != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}

func TestMalformedReferralsAreRejected(t *testing.T) {
	whole := response(`+\fs1\edi`)
	for n := range whole {
		if r, err := parseReferral(asked, whole[:n]); err == nil {
			t.Errorf("the first %d bytes were accepted as %v", n, r)
		}
	}
	for _, b := range [][]byte{response(), response(`\fs1`), response(`\fs1\edi\..`)} {
		if r, err := parseReferral(asked, b); err == nil {
			t.Errorf("accepted %v", r)
		}
	}
}

func FuzzReferral(f *testing.F) {
	f.Add(response(`+\fs1\edi`, `\fs2\edi`))
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := parseReferral(asked, b)
		if err == nil && (len(r.Targets) == 0 || r.Prefix.Key() != asked[:len(r.Prefix)].Key()) {
			t.Errorf("accepted %v", r)
		}
	})
}

func TestCacheHonorsTTLAndFailback(t *testing.T) {
	a, b := Path{"a", "edi"}, Path{"b", "edi"}
	for failback, afterRefresh := range map[bool]Path{false: b, true: a} {
		race.Synctest(t, func(t *testing.T) {
			var c Cache
			want := func(first Path, wantRefresh bool) {
				t.Helper()
				r, refresh, ok := c.Lookup(Path{"CORP.example", "dfs", "EDI", "x"})
				if !ok || refresh != wantRefresh || r.Targets[0].Key() != first.Key() {
					t.Fatalf("got %v, refresh %v; want %s first, refresh %v", r, refresh, first, wantRefresh)
				}
			}
			r := Referral{Prefix: asked[:3], Targets: []Path{a, b}, TTL: time.Hour, Failback: failback}
			c.Store(r)
			want(a, false)
			c.Activate(r.Prefix, b)
			time.Sleep(time.Hour - time.Second)
			want(b, false)
			time.Sleep(time.Second)
			want(b, true)
			want(b, false) // only one caller refreshes
			c.Store(r)
			want(afterRefresh, false)
			if r, _, ok := c.Lookup(Path{"corp.example", "dfs", "edition"}); ok {
				t.Errorf("%v covers a longer name", r)
			}
		})
	}
}

// The examples are those of RFC 4493, section 4.
func TestCMAC(t *testing.T) {
	key, _ := hex.DecodeString("2b7e151628aed2a6abf7158809cf4f3c")
	block, _ := aes.NewCipher(key)
	for text, want := range map[string]string{
		"":                                 "bb1d6929e95937287fa37d129b756746",
		"6bc1bee22e409f96e93d7e117393172a": "070a16b46b4d4144f79bdd9dd04a287c",
	} {
		message, _ := hex.DecodeString(text)
		if got := hex.EncodeToString(cmac(block)(message)); got != want {
			t.Errorf("CMAC of %q is %s, want %s", text, got, want)
		}
	}
}

func TestAlteredMessagesAreRejected(t *testing.T) {
	k, err := deriveKeys(dialect311, make([]byte, 16), nil)
	if err != nil {
		t.Fatal(err)
	}
	message := append(pack(header{}), response(`\fs1\edi`)...)
	if k.sign(message); !k.verify(message) {
		t.Fatal("a signed message was rejected")
	}
	if message[len(message)-3] ^= 1; k.verify(message) {
		t.Error("an altered message was accepted")
	}
}
