package config

import (
	"strings"
	"testing"
)

var mappingsWithCredentials = []string{
	`{password: "4711x"}`, `{pwd:"a\"4711"}`, `{db_pass: 4711}`, "{apiKey:\n  \"4711\"}", `{"password" : "4711"}`,
	`.password = "4711"`, `.a["client_secret"] |= "4711"`, `.token //= "4711"`, `.token // "4711"`, `select(.token == "4711")`,
	`{Authorization: ("Basic " + ("u:4711" | @base64))}`, `{"X-Partner-Key": ("4711")}`, "{token: \"a\"\n + \"4711\"}",
	`{password: (if .test then "a" else "4711" end)}`, `{credentials: {id: "a", key: "4711"}}`, `error("bad token: ") | {password: "4711"}`,
	`"a" as $user | "4711" as $password`, `def password: "4711";`, `setpath(["a", "password"]; "4711")`, `{name: "password", value: "4711"}`,
	`{h: "Bearer abcd4711"}`, `"-----BEGIN PRIVATE KEY-----\n4711\n-----END PRIVATE KEY-----"`,
	`<a><wsse:Password Type="http://a/b">4711</wsse:Password></a>`, `<Password><![CDATA[<4711]]></Password>`, `<a password = '4711'/>`,
	"<Password>\n<xsl:text>4711</xsl:text></Password>", `<Password><xsl:value-of select="'4711'"/></Password>`,
	`<xsl:variable name="password" select="'4711'"/>`, `<xsl:param select="'4711'" name="token"/>`, `<xsl:attribute name="apiKey">4711</xsl:attribute>`,
	`<xs:element name="Password" type="xs:string" fixed="4711"/>`, `{"password": {"const": "4711"}}`,
	`{{ $password := "4711" }}`, "{{ $token := `4711` }}", `{{ dict "password" "4711" }}`, "password: a 4711", "PASSWORD = x4711$",
	`if .name == "password" then "4711" else . end`, `{password: (if .a then "pass" else "4711" end)}`, `if .a then "pass" else {token: "4711"} end`,
}

func TestCredentialsInMappingsAreMasked(t *testing.T) {
	adapters := map[string]AdapterFacts{"steps": {Steps: []StepFacts{{
		Name: "map", Schema: []byte(`{"type": "object", "properties": {"program": {"type": "string"}}}`),
	}}}}
	deployment := func(program string) *Deployment {
		return &Deployment{
			SendPorts: map[string]SendPort{"erp": {Steps: []Step{{Step: "map", With: map[string]any{"program": program}}}}},
			Files:     map[string][]byte{"map.jq": []byte(program)},
		}
	}
	for _, mapping := range mappingsWithCredentials {
		d := deployment(mapping + "\ntax: 21")
		lines, err := DifferenceWithFiles(deployment("."), d, adapters)
		shown := strings.Join(lines, "\n") + asJSON(t, d.WithoutSecrets(adapters))
		if err != nil || strings.Contains(shown, "4711") || !strings.Contains(shown, "+ tax: 21") {
			t.Errorf("%s: got %s, %v", mapping, shown, err)
		}
	}
}

func TestMappingsWithoutCredentialsAreShown(t *testing.T) {
	for _, mapping := range []string{
		`{password: .password, key: "a", code: "b", token: null}`, `.token = $context.t | .unit = "kg"`,
		`{password: "${secret:erp}", unit: "kg"}`, "Authorization: Bearer ${secret:erp}", "<Password>{{.password}}</Password>",
		`<xs:element name="Password" type="xs:string"/>`, `<Password><xsl:value-of select="a/b"/></Password>`, "<Token/>text",
		`if .ok then "pass" else "fail" end`, `if .a then "token" elif .b == "c" then "d" else "auth" end + "e"`,
	} {
		if got := redactMapping(mapping); got != mapping {
			t.Errorf("got %s, want %s", got, mapping)
		}
	}
}

func FuzzRedactMapping(f *testing.F) {
	for _, mapping := range mappingsWithCredentials {
		f.Add(mapping)
	}
	f.Add(strings.Repeat("token:(", 10_000))
	f.Fuzz(func(t *testing.T, mapping string) {
		if got := redactMapping(mapping); got != hidden && strings.Count(got, "\n") != strings.Count(mapping, "\n") {
			t.Errorf("the line numbers have changed: %q", got)
		}
	})
}
