package credential

import (
	"slices"
	"strings"
	"testing"
)

// In these texts, HUSH is what must be hidden, and nothing else may change.
var texts = []string{
	`Get "https://h/a?page=2&sig=HUSH": EOF`, `/a?pin=HUSH#id_token=HUSH`, `nats://HUSH@h`, `/a?u%5Bpass%5D=HUSH: refused`,
	`Server=h;Pwd=HUSH;Database=d`, `host=h password='HUSH' port=1`, `pin=HUSH&order=7`,
	`{"access_token": "HUSH","code":"E17","X-Functions-Key":["HUSH"]}`, `error="got {\"pin\":\"HUSH\"} from \"/?key=HUSH\"" n=1`,
	"Authorization: Bearer HUSH\nAccept: text/xml", `X-Auth-Key: HUSH was refused`, `map[X-Api-Key:[HUSH] Accept:[a]]`,
	`password: is required`, `send port erp-key: connection refused`, `open /etc/Api-Key: EOF`, `header X-Api-Key: is missing`,
	`secret "token": not found`, `sftp://edi@h/in`, `amqp://u:${secret:p}@h?token=${secret:t}`, `Authorization: Bearer ${secret:erp}`,
	`token == "a"`, `WHERE token=:token`, `key=order.xml code=7 at 12:30:01`, `custom.token=(not kept)`,
}

func TestTextHidesOnlyCredentials(t *testing.T) {
	cases := map[string]string{
		`sftp://u:p@ss@h/a`: `sftp://***@h/a`, `/?next=%2Fa%3Ftoken%3Db&n=1`: `/?next=***&n=1`,
		`Cookie: a=b; c=d`: `Cookie: ***`, `{"password":"a \" b","pin":1234}`: `{"password":"***","pin":***}`,
	}
	for _, text := range texts {
		cases[text] = strings.ReplaceAll(text, "HUSH", Mask)
	}
	names := Names{"pin"}
	for text, want := range cases {
		if got := names.Text(text); got != want || names.Text(got) != want {
			t.Errorf("got %s and then %s, want %s", got, names.Text(got), want)
		}
	}
}

func FuzzText(f *testing.F) {
	for _, text := range texts {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		text += "\nhttp://h/?token=HUSH"
		shown := Names{"pin"}.Text(text)
		if Hidden(text, shown); strings.HasSuffix(shown, "HUSH") {
			t.Errorf("got %q", shown)
		}
	})
}

func TestEchoedPartsAreHidden(t *testing.T) {
	properties := map[string]string{"custom.url": "https://u:first@h/?sig=second&order=A170", "custom.token": "Bearer third"}
	values := Echoable(properties, Names(nil).Properties(properties))
	if got := Hide("first second third dGhpcmQ= A170", values...); got != "*** *** *** *** A170" {
		t.Errorf("got %q", got)
	}
}

func TestHeaderSubsetsAreCredentials(t *testing.T) {
	for _, name := range slices.Concat(withheldWords, authenticationHeaders, LoginHeaders()) {
		if !IsParameter(name) {
			t.Errorf("%s is not a credential", name)
		}
	}
}

func TestShortPasswordParameter(t *testing.T) {
	if !IsParameter("PW") || IsParameter("upward") {
		t.Error("pw must count as a credential only as a whole name")
	}
}
