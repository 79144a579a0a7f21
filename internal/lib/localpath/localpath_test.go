package localpath

import (
	"path"
	"testing"
)

func TestPathForms(t *testing.T) {
	for _, c := range []struct {
		path          string
		system        System
		clean, native string
	}{
		{`/in/`, Unix, `/in`, `/in/`},
		{`//server/share/in`, Unix, `/server/share/in`, `//server/share/in`},
		{`C:\in\`, Windows, `C:/in`, `C:\in`},
		{`c:/in\a`, Windows, `c:/in/a`, `c:\in\a`},
		{`C:\`, Windows, `C:`, `C:\`},
		{`C:\..\in`, Windows, `C:/in`, `C:\in`},
		{`\\server\share`, Windows, `\\server\share`, `\\server\share\`},
		{`\\server/share/a/../../in`, Windows, `\\server\share/in`, `\\server\share\in`},
		{`C:`, "", `C:`, `C:\`},
		{`C:in`, "", `C:in`, `C:in`},
		{`\in`, "", `\in`, `\in`},
		{`\\server`, "", `\\server`, `\\server`},
		{`\\.\pipe\in`, "", `\\.\pipe\in`, `\\.\pipe\in`},
		{`${env:IN}`, "", `${env:IN}`, `${env:IN}`},
	} {
		if system, clean, native := SystemOf(c.path), Clean(c.path), Native(c.path); system != c.system || clean != c.clean || native != c.native {
			t.Errorf("%s: got system %q, clean %s, native %s; want %q, %s, %s", c.path, system, clean, native, c.system, c.clean, c.native)
		}
	}
}

func TestAsUNC(t *testing.T) {
	for given, want := range map[string]string{"//server/share/in": `\\server\share\in`, "//data": "//data", "///a/b": "///a/b", "/a/b": "/a/b"} {
		if got, changed := AsUNC(given); got != want || changed != (given != want) {
			t.Errorf("%s: got %s, %t; want %s", given, got, changed, want)
		}
	}
}

func TestCheckName(t *testing.T) {
	for name, valid := range map[string]bool{
		"a.txt": true, ".hidden": true, "console.txt": true, "com10": true,
		"order:7.edi": false, "a?": false, "a.": false, "a ": false, "NUL": false, "con.txt": false, "Com1 .a.b": false,
	} {
		if err := CheckName(name); (err == nil) != valid {
			t.Errorf("%q: got %v, want valid: %t", name, err, valid)
		}
	}
}

func FuzzPaths(f *testing.F) {
	for _, seed := range []string{`C:\in\..\..`, `\\server\share\in`, `\\a/b/`, "nul.", "a:b ", "con"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, p string) {
		if err := CheckName(Sanitize(p)); err != nil {
			t.Errorf("Sanitize(%q) %v", p, err)
		}
		if volume := Volume(p); volume != "" && Volume(Native(path.Join(Clean(p), "a"))) != volume {
			t.Errorf("%q lost its volume", p)
		}
	})
}
