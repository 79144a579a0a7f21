package credential

import "testing"

func TestPropertiesHideOnlyCredentials(t *testing.T) {
	names := Names{"X-Partner", "http.query.pin", "custom.iban", "fairlead.id"}
	for _, c := range []struct{ name, value, want string }{
		{"http.query", "token=a&order=7&API%5FKey=b&code=c&sig=%zz&pin=1&zip_code=9&flag", "token=***&order=7&API%5FKey=***&code=***&sig=***&pin=***&zip_code=9&flag"},
		{"http.query", "next=%2Fa%3Ftoken%3Db&back=%2Fa%3Fpage%3D2", "next=***&back=%2Fa%3Fpage%3D2"},
		{"http.query.next", "/a?token=b", "/a?token=***"},
		{"http.query", "user[pass]=a&u%5Bpwd%5D[0]=b&user.pass=c&country[code]=DE", "user[pass]=***&u%5Bpwd%5D[0]=***&user.pass=***&country[code]=DE"},
		{"http.query.user[pass]", "a", Withheld},
		{"http.query.code", "a", Withheld},
		{"http.query.pin", "a", Withheld},
		{"http.header.x-functions-key", "a", Withheld},
		{"http.header.x-auth-key", "a", Withheld},
		{"http.header.x-partner", "a", Withheld},
		{"http.header.referer", "https://u:p@a.example/b?page=2#id_token=c", "https://***@a.example/b?page=2#id_token=***"},
		{"http.query", "x_partner=a&xPartner=b", "x_partner=***&xPartner=***"},
		{"http.path", "/cart;jsessionid=a;page=2/b", "/cart;jsessionid=***;page=2/b"},
		{"queue.header.apiKey", "a", Withheld},
		{"custom.iban", "a", Withheld},
		{"http.header.idempotency-key", "a", "a"},
		{"custom.code", "a", "a"},
		{"queue.key", "a", "a"},
		{"mail.subject", "Late? code=7", "Late? code=7"},
		{"fairlead.id", "a", "a"},
	} {
		original := map[string]string{c.name: c.value}
		once := names.Properties(original)
		if twice := names.Properties(once); once[c.name] != c.want || twice[c.name] != c.want {
			t.Errorf("%s: got %q and then %q, want %q", c.name, once[c.name], twice[c.name], c.want)
		}
		if original[c.name] != c.value {
			t.Errorf("%s: the message was changed to %q", c.name, original[c.name])
		}
	}
}

func TestBearerTokenInAnyHeaderIsHidden(t *testing.T) {
	if got := Names(nil).Property("http.header.x-upstream", "Bearer canary"); got != Withheld {
		t.Errorf("got %q", got)
	}
}

func TestKafkaKeyIsShownUnlessItIsDeclared(t *testing.T) {
	if got := Names(nil).Property(KafkaKey, "7"); got != "7" {
		t.Errorf("the key is shown as %q", got)
	}
	if got := (Names{"kafka-key"}).Property(KafkaKey, "7"); got != Withheld {
		t.Errorf("a declared key is shown as %q", got)
	}
}
