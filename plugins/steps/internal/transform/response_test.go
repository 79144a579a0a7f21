package transform

import (
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/sdk/steptest"
)

func TestResponseWithoutData(t *testing.T) {
	const page, null = "<html>Not found</html>", `{"got":null}`
	for name, c := range map[string]struct {
		status, body, settings string
		// want is empty if the step must fail.
		want string
	}{
		"no body":           {"204", "", "", null},
		"only a newline":    {"201", "\r\n", "", null},
		"another encoding":  {"204", "", `"encoding": "utf-16le"`, null},
		"404 with a page":   {"404", page, "", null},
		"404 with text":     {"404", "404 page not found\n", "", null},
		"404 with JSON":     {"404", "\ufeff" + `{"code": 7}`, "", `{"got":{"code":7}}`},
		"200 with a page":   {"200", page, "", ""},
		"200 that is cut":   {"200", `{"code":`, "", ""},
		"no lines":          {"204", "", `"input": "lines"`, ""},
		"no lines, kept":    {"204", "", `"input": "lines", "output": "array", "on_empty": "keep"`, "[]"},
		"page for an array": {"404", page, `"input": "array", "on_empty": "keep"`, "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			out, err := mustOpen(t, "{got: .}", c.settings).Run(t.Context(), steptest.Input{
				Content: []byte(c.body),
				Context: map[string]string{"http.status": c.status},
				Request: &steptest.Input{Content: []byte("{}")},
			})
			var got string
			if err == nil {
				got = strings.TrimSpace(string(out[0].Content))
			}
			if got != c.want {
				t.Errorf("got %q (%v), want %q", got, err, c.want)
			}
		})
	}
}

func TestOnlyAResponseMayLackData(t *testing.T) {
	s := mustOpen(t, "{got: .}", "")
	for _, body := range []string{"", "<html>"} {
		in := steptest.Input{Content: []byte(body), Context: map[string]string{"http.status": "404"}}
		if _, err := s.Run(t.Context(), in); err == nil {
			t.Errorf("%q was accepted", body)
		}
	}
}
