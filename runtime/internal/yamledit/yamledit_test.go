package yamledit

import (
	"errors"
	"strings"
	"testing"
)

const sample = `# Orders
hosts:
  mover:
    clustered: true        # one node at a time
    owners:
    - a # nearest
    - b

locations:
  # From the shop
  inbox:
    endpoint: {directory: /in, mode: 0640}   # mounted
    retry: &retry
      attempts: 3
    # to: [old]

  spare: &spare
    host: mover
    retry: *retry
  copy:
    <<: *spare
    note: |
      # not a comment

routes:
  - name: edi
    to: [erp]
ports: {}
# The end
`

func TestAnEditChangesOnlyItsLines(t *testing.T) {
	for _, c := range []struct{ path, value, old, want string }{
		{"hosts.mover.clustered", "false", "true        #", "false       #"},
		{"hosts.mover.owners", `["c","a"]`, "    - a # nearest\n    - b\n", "      - c\n      - a # nearest\n"},
		{"hosts.mover.group", `"123"`, "    - b\n", "    - b\n    group: \"123\"\n"},
		{"hosts.mover", "", "hosts:\n  mover:\n    clustered: true        # one node at a time\n    owners:\n    - a # nearest\n    - b\n", "hosts: {}\n"},
		{"locations.inbox.endpoint.directory", `"/i"`, "/in, mode: 0640}   #", "/i, mode: 0640}    #"},
		{"locations.inbox.endpoint.password", `"${secret:x}"`, "0640}   #", `0640, password: "${secret:x}"} #`},
		{"locations.inbox.schedule.every", `"1s"`, "    # to", "    schedule:\n      every: 1s\n    # to"},
		{"locations.copy.host", `"other"`, "comment\n", "comment\n    host: other\n"},
		{"locations.copy.retry.attempts", "5", "comment\n", "comment\n    retry:\n      attempts: 5\n"},
		{"locations.copy.note", `"a\nb"`, "|\n      # not a comment\n", `"a\nb"` + "\n"},
		{"locations.copy.host", "", "    <<: *spare\n    note: |\n      # not a comment\n", "    note: |\n      # not a comment\n    retry:\n      attempts: 3\n"},
		{"locations.copy", "", "  copy:\n    <<: *spare\n    note: |\n      # not a comment\n", ""},
		{"routes.0.name", `"x"`, "- name: edi", "- name: x"},
		{"routes.0.name", "", "- name: edi\n    to", "- to"},
		{"routes.1", `{"when":"true","to":["a"]}`, "[erp]\n", "[erp]\n  - when: \"true\"\n    to: [a]\n"},
		{"ports.erp", `{"host":"mover","adapter":"file"}`, "ports: {}\n", "ports:\n  erp:\n    host: mover\n    adapter: file\n"},
		{"more.0", `{"a":1}`, "ports: {}\n", "ports: {}\n\nmore:\n  - a: 1\n"},
		{"ports.missing", "", "", ""},
	} {
		for _, newline := range []string{"\n", "\r\n"} {
			source, path := strings.ReplaceAll(sample, "\n", newline), strings.Split(c.path, ".")
			got, err := Remove(source, path)
			if c.value != "" {
				got, err = Set(source, path, []byte(c.value))
			}
			if want := strings.ReplaceAll(strings.Replace(sample, c.old, c.want, 1), "\n", newline); err != nil || got != want {
				t.Errorf("%s = %s: got error %v and\n%s\nwant\n%s", c.path, c.value, err, got, want)
				break
			}
		}
	}
}

func TestAnEditNeverReachesOtherEntriesThroughAnAnchor(t *testing.T) {
	_, changed := Set(sample, []string{"locations", "inbox", "retry", "attempts"}, []byte("9"))
	_, removed := Remove(sample, []string{"locations", "inbox"})
	_, replaced := SetText(sample, []string{"locations", "inbox"}, "host: mover")
	_, retyped := SetText(sample, []string{"locations", "inbox"}, "retry: &retry {attempts: 9}")
	for i, err := range []error{changed, removed, replaced, retyped} {
		if err == nil || !strings.Contains(err.Error(), "&retry") {
			t.Errorf("edit %d: got %v, want an error that names the anchor", i, err)
		}
	}
}

func TestTextIsReadAndWrittenWithItsComments(t *testing.T) {
	for _, path := range []string{"hosts.mover", "locations.inbox", "locations.copy", "routes.0"} {
		text, line, err := Text(sample, strings.Split(path, "."))
		first, _, _ := strings.Cut(text, "\n")
		if err != nil || line == 0 || !strings.HasSuffix(strings.Split(sample, "\n")[line-1], first) {
			t.Fatalf("%s: got %q at line %d, %v", path, text, line, err)
		}
		if got, err := SetText(sample, strings.Split(path, "."), text); got != sample {
			t.Errorf("%s: writing it back gives error %v and\n%s", path, err, got)
		}
	}
	for source, want := range map[string]string{
		"":                 "ports:\n  erp:\n    # new\n    host: a\n",
		"ports: {b: {}}\n": "ports:\n  b: {}\n  erp:\n    # new\n    host: a\n",
	} {
		if got, err := SetText(source, []string{"ports", "erp"}, "# new\nhost: a\n"); got != want {
			t.Errorf("got %q, %v, want %q", got, err, want)
		}
	}
	for _, text := range []string{"", "a: [", "- a", "a: &a [*a]"} {
		if _, err := SetText(sample, []string{"ports", "erp"}, text); !errors.Is(err, ErrSyntax) {
			t.Errorf("%q: got %v, want a syntax error", text, err)
		}
	}
}

func FuzzEdit(f *testing.F) {
	f.Add(sample, "locations.copy.retry", `{"a":[1]}`)
	f.Add("{a: {b: 1}}", "a.b", "2")
	f.Add("a:\n-\n  - ? b\n", "a.0.0.b", "null")
	f.Fuzz(func(t *testing.T, source, dottedPath, value string) {
		path := strings.Split(dottedPath, ".")
		_, _, _ = Text(source, path)
		_, _ = SetText(source, path, value)
		_, _ = Remove(source, path)
		if got, err := Set(source, path, []byte(value)); err == nil {
			if after, err := parse(got, path); err != nil || find(after.root, path) == nil {
				t.Errorf("the value is missing from %q: %v", got, err)
			}
		}
	})
}

func TestTextInsideBracesKeepsItsLines(t *testing.T) {
	const step = "step: transform # net\nprogram: |\n  {a, \n   b}\n"
	got, err := SetText("in: {to: [out], steps: [{step: set}]} # orders\n", []string{"in", "steps", "1"}, step)
	want := "in: # orders\n  to: [out]\n  steps:\n    - {step: set}\n    - step: transform # net\n      program: |\n        {a, \n         b}\n"
	if got != want {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
