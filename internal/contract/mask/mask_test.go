package mask

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"strconv"
	"strings"
	"testing"
)

func TestReplace(t *testing.T) {
	const password = `P@ss "wörd"/<1>&x`
	var r registry
	for reference, value := range map[string]string{
		"${secret:bank}": password, "${secret:short}": "bank", "${secret:tiny}": "at",
		"${secret:url}": "amqps://app:hunter22@mq.example/?key=0123456789", "${secret:key}": "-----BEGIN-----\nAAAABBBBCCCCDDDDEEEE\n-----END-----\n",
	} {
		r.add(entry{reference, value, true})
	}
	r.add(entry{"${env:DIR}", "/srv/incoming/", false})
	for text, want := range map[string]string{
		"x" + password + "y":                             "x${secret:bank}y",
		fmt.Sprintf("%q", password):                      `"${secret:bank}"`,
		fmt.Sprintf("%q", strconv.Quote(password)):       `"\"${secret:bank}\""`,
		"?k=" + url.QueryEscape(password):                "?k=${secret:bank}",
		(&url.URL{Path: "/" + password}).String():        "/${secret:bank}",
		url.UserPassword("u", password).String():         "u:${secret:bank}",
		`P@ss \"wörd\"/\u003c1\u003e\u0026x`:             "${secret:bank}",
		strings.ToLower(password):                        "${secret:bank}",
		password[:14] + "...":                            "${secret:bank}...",
		"bank, banking, databank at noon":                "${secret:short}, banking, databank at noon",
		"dial amqps://app:xxxxx@mq.example?k=0123456789": "dial amqps://app:xxxxx@mq.example?k=${secret:url}",
		"wrong password hunter22":                        "wrong password ${secret:url}",
		"bad line AAAABBBBCCCCDDDDEEEE":                  "bad line ${secret:key}",
		"open /srv/incoming: denied":                     "open ${env:DIR}: denied",
		"":                                               "",
	} {
		got := r.replace(text, false)
		if again := r.replace(got, false); got != want || again != want {
			t.Errorf("%s: got %s, then %s, want %s", text, got, again, want)
		}
	}
	if got, want := r.replace("/srv/incoming/hunter22", true), "/srv/incoming/${secret:url}"; got != want {
		t.Errorf("message data: got %s, want %s", got, want)
	}
}

func TestChangingValueDoesNotEvictOthers(t *testing.T) {
	var r registry
	r.add(entry{"${secret:a}", "long-lived", true})
	for i := range 100 {
		r.add(entry{"${command:b key}", "token-" + strconv.Itoa(i) + "!", true})
	}
	got := r.replace("long-lived token-0! token-98! token-99!", false)
	if want := "${secret:a} token-0! ${command:b} ${command:b}"; got != want || len(r.entries) != 1+maxPerReference {
		t.Errorf("got %s with %d values, want %s", got, len(r.entries), want)
	}
}

func TestLogger(t *testing.T) {
	const value = "canary-4711"
	Secret("${secret:a}", value)
	var out bytes.Buffer
	Logger(slog.New(slog.NewJSONHandler(&out, nil))).With("with", value).WithGroup("g").Info(value,
		"text", value, "error", errors.New(value), "list", []string{value}, "bytes", []byte(value), slog.Group("group", "inner", value), "numbers", []int{7})
	if got := out.String(); strings.Count(got, "${secret:a}") != 7 || strings.Contains(got, value) || !strings.Contains(got, `"numbers":[7]`) {
		t.Errorf("got %s", got)
	}
}
