package command

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/internal/testkit/race"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/protocol"
	"github.com/fairlead-io/fairlead/sdk/steptest"
)

var order = steptest.Input{Name: "a.xml", ContentType: "text/xml", Content: []byte("in")}

// summarize describes a run in one line.
func summarize(outputs []steptest.Output, err error) string {
	if failure := (*steptest.Failure)(nil); errors.As(err, &failure) {
		return "failed: " + failure.Error()
	} else if err != nil {
		return "retry: " + err.Error()
	}
	var all []string
	for _, o := range outputs {
		text := fmt.Sprintf("%s %s %q", o.Name, o.ContentType, o.Content)
		if k := o.Context["custom.k"]; k != "" {
			text += " k=" + k
		}
		if o.Failure != nil {
			text += " bad: " + o.Failure.Error()
		}
		if o.Dropped != "" {
			text = "dropped: " + o.Dropped
		}
		all = append(all, text)
	}
	return strings.Join(all, "; ")
}

func TestOutcomes(t *testing.T) {
	t.Parallel()
	const result, part = "write $FAIRLEAD_RESULT ", "write $FAIRLEAD_PARTS/"
	type do = []string
	parts := with{"output": "parts"}
	for name, tt := range map[string]struct {
		settings with
		actions  do
		want     string // a final "..." matches any text
	}{
		"content":           {nil, do{"cat", "print !", "log a warning"}, `a.xml text/xml "in!"`},
		"check":             {with{"output": "none"}, do{"print fine"}, `a.xml text/xml "in"`},
		"failed check":      {with{"output": "none"}, do{"print wrong", "exit 3"}, "failed: program exited with code 3: wrong"},
		"empty":             {nil, nil, "failed: program wrote nothing to standard output; set output: none..."},
		"empty allowed":     {with{"allow_empty": true}, nil, `a.xml text/xml ""`},
		"failure":           {nil, do{"cat", "log one\r\n\ntwo\x1b\n", "exit 1"}, "failed: program exited with code 1: one | two"},
		"killed":            {nil, do{"cat", "suicide", "hang"}, "failed: program ..."},
		"retry":             {nil, do{"cat", "log busy", "exit 75"}, "retry: step 1 (command): program exited with code 75: busy"},
		"no retry":          {with{"retry_codes": []int{}}, do{"exit 75"}, "failed: program exited with code 75"},
		"drop":              {with{"drop_codes": []int{75}}, do{"cat", "exit 75"}, "dropped: step 1 (command): program exited with code 75"},
		"other success":     {with{"success_codes": []int{0, 1}}, do{"cat", "exit 1"}, `a.xml text/xml "in"`},
		"result":            {nil, do{"cat", result + `{"name":"b.json","content_type":"a/b","properties":{"k":"v"}}`}, `b.json a/b "in" k=v`},
		"misspelled result": {nil, do{"cat", result + `{"propertys":{}}`}, `failed: program: invalid $FAIRLEAD_RESULT: json: unknown field "propertys"...`},
		"at the limit":      {with{"max_output": 2}, do{"cat"}, `a.xml text/xml "in"`},
		"endless output":    {with{"max_output": 100000}, do{"flood"}, "failed: program wrote more than 100000 bytes; raise max_output..."},
		"unexpected parts":  {nil, do{"cat", part + "1 x"}, "failed: program produced parts, which would be lost; set output: parts"},
		"parts":             {parts, do{part + "b 2", part + "c 3", part + "B 0", part + "a 1"}, `B text/xml "0"; a text/xml "1"; b text/xml "2"; c text/xml "3"`},
		"described parts": {parts, do{part + "1 x", part + "2 y", result + `{"properties":{"k":"all"},"parts":{"1":{"name":"n","properties":{"k":"own"}},"2":{"position":"line 2","error":"no amount"}}}`},
			`n text/xml "x" k=own; 2 text/xml "y" k=all bad: line 2: no amount`},
		"missing part":     {parts, do{part + "1 x", result + `{"parts":{"2":{}}}`}, `failed: program described the part "2"...`},
		"removed folder":   {parts, do{"leave $FAIRLEAD_PARTS"}, "failed: program removed $FAIRLEAD_PARTS..."},
		"empty part":       {parts, do{part + "1 x", part + "2"}, `failed: program wrote the empty part "2"...`},
		"no parts":         {parts, nil, "failed: program wrote no files to $FAIRLEAD_PARTS..."},
		"no parts allowed": {with{"output": "parts", "allow_empty": true}, nil, "dropped: step 1 (command): program wrote no parts"},
		"linked part":      {parts, do{"link $FAIRLEAD_PARTS/1 ../message.json"}, `failed: program created "1" in $FAIRLEAD_PARTS, which is not a regular file...`},
		"large parts":      {with{"output": "parts", "max_output": 3}, do{part + "1 xx", part + "2 xx", "hang"}, "failed: program wrote more than 3 bytes..."},
		"many parts":       {with{"output": "parts", "max_parts": 1}, do{part + "1 x", part + "2 x"}, "failed: program wrote more than 1 parts..."},
	} {
		t.Run(name, func(t *testing.T) {
			if runtime.GOOS != "linux" && (name == "parts" || name == "linked part") {
				t.Skip("needs case-sensitive names and links")
			}
			t.Parallel()
			got := summarize(mustOpen(t, configure(t, tt.settings, tt.actions...)).Run(t.Context(), order))
			if prefix, open := strings.CutSuffix(tt.want, "..."); got != tt.want && !(open && strings.HasPrefix(got, prefix)) {
				t.Errorf("got  %s\nwant %s", got, tt.want)
			}
		})
	}
}

func TestContentLargerThanAPipe(t *testing.T) {
	t.Parallel()
	in := steptest.Input{Content: bytes.Repeat([]byte("0123456\x00"), 1<<17)}
	for action, want := range map[string][]byte{"cat": in.Content, "print unread": []byte("unread")} {
		out, err := mustOpen(t, configure(t, nil, action)).Run(t.Context(), in)
		if must(t, err); !bytes.Equal(out[0].Content, want) {
			t.Errorf("%s: got %d bytes, want %d", action, len(out[0].Content), len(want))
		}
	}
}

func TestPartnersTextReachesOnlyTheMessageFile(t *testing.T) {
	private := t.TempDir()
	t.Setenv(protocol.HandlerDirEnv, private)
	t.Setenv("NODE_SECRET", "x")
	const text = `--output=$(partner) "text"`
	in := steptest.Input{Name: text, ContentType: text, Context: map[string]string{"mail.subject": text}, Content: []byte(text)}
	out, err := mustOpen(t, configure(t, nil, "describe {{filename}} *", "show $FAIRLEAD_MESSAGE")).Run(t.Context(), in)
	must(t, err)
	var s surroundings
	var m messageFile
	d := json.NewDecoder(bytes.NewReader(out[0].Content))
	must(t, errors.Join(d.Decode(&s), d.Decode(&m)))

	if want := (messageFile{m.ID, text, text, int64(len(text)), in.Context}); m.ID == "" || !reflect.DeepEqual(m, want) {
		t.Errorf("message file: got %+v, want %+v", m, want)
	}
	if want := []string{"do", "describe {{filename}} *", "show $FAIRLEAD_MESSAGE"}; !slices.Equal(s.Args[1:], want) {
		t.Errorf("arguments: got %q, want %q", s.Args[1:], want)
	}
	env := strings.Join(s.Env, "\n")
	if strings.Contains(env, "partner") || strings.Contains(env, "NODE_SECRET") ||
		!slices.Contains(s.Env, "TOKEN=s3cret") || !slices.Contains(s.Env, protocol.HandlerDirEnv+"="+private) {
		t.Errorf("environment:\n%s", env)
	}
}

func TestFilesAreInAReadOnlyWorkingDirectory(t *testing.T) {
	private := t.TempDir()
	t.Setenv(protocol.HandlerDirEnv, private)
	t.Cleanup(func() { // runs after the step is closed
		if !isEmptyDir(private) {
			t.Error("the working directory was not removed")
		}
	})
	c := configure(t, nil, "show maps/a.xsl")
	c.Files = map[string][]byte{"maps/a.xsl": []byte("map")}
	s := mustOpen(t, c)
	for _, when := range []string{"at first", "after the system has deleted the file"} {
		if got, want := summarize(s.Run(t.Context(), order)), `a.xml text/xml "map"`; got != want {
			t.Fatalf("%s: got %s, want %s", when, got, want)
		}
		found, _ := filepath.Glob(filepath.Join(private, "*", "maps", "a.xsl"))
		if len(found) != 1 {
			t.Fatalf("%s: found the copies %q, want one", when, found)
		}
		maps := filepath.Dir(found[0])
		for _, path := range []string{found[0], maps, filepath.Dir(maps)} {
			info, err := os.Stat(path)
			if must(t, err); info.Mode()&0o222 != 0 && runtime.GOOS != "windows" {
				t.Errorf("%s has mode %v", path, info.Mode())
			}
		}
		must(t, errors.Join(os.Chmod(maps, 0o700), os.Remove(found[0])))
	}
}

func TestOpenReportsProblems(t *testing.T) {
	t.Parallel()
	dir := commandDir(t)
	for _, tt := range []struct {
		config steptest.Config
		want   string
	}{
		{steptest.Config{}, "set secrets.command_dir in the node files"},
		{steptest.Config{CommandDir: dir, With: with{"run": []string{"sh"}}}, "command sh is missing from " + dir},
		{steptest.Config{CommandDir: dir, With: with{"run": []string{"/bin/sh"}}}, "without a directory"},
		{steptest.Config{CommandDir: dir, With: with{"run": []string{"../program"}}}, "without a directory"},
		{steptest.Config{CommandDir: dir, With: with{"run": []string{"program -v"}}}, "each argument as its own list item"},
		{steptest.Config{CommandDir: dir, With: with{"run": []string{"program", "-p${secret:x}"}}}, "pass the value in env"},
		{steptest.Config{CommandDir: dir, With: with{"env": with{"LD_PRELOAD": "a.so"}}}, "wrapper script"},
		{steptest.Config{CommandDir: dir, With: with{"env": with{protocol.HandlerDirEnv: ""}}}, "is reserved"},
		{steptest.Config{CommandDir: dir, With: with{"env": with{"A=B": ""}}}, "not a variable name"},
		{steptest.Config{CommandDir: dir, With: with{"drop_codes": []int{0}}}, "exit code 0 appears more than once"},
		{steptest.Config{CommandDir: dir, Files: map[string][]byte{"../a": nil}}, "not a valid relative path"},
	} {
		if tt.config.With == nil {
			tt.config.With = with{}
		}
		if tt.config.With["run"] == nil {
			tt.config.With["run"] = []string{"program"}
		}
		s, err := steptest.Open(t, Step(), tt.config)
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%v: got %v, want %q", tt.config.With, err, tt.want)
		}
		if got := summarize(s.Run(t.Context(), order)); !strings.HasPrefix(got, "retry: ") {
			t.Errorf("%v: got %s, want a retry", tt.config.With, got)
		}
	}
}

func TestMessagesWaitWhileTheProgramIsMissing(t *testing.T) {
	t.Parallel()
	c := configure(t, nil, "cat")
	s, moved := mustOpen(t, c), filepath.Join(t.TempDir(), "moved")
	must(t, os.Rename(c.CommandDir, moved))
	if got := summarize(s.Run(t.Context(), order)); !strings.HasPrefix(got, "retry: step 1 (command): command program is missing") {
		t.Errorf("got %s, want a retry", got)
	}
	must(t, os.Rename(moved, c.CommandDir))
	_, err := s.Run(t.Context(), order)
	must(t, err)
}

func TestMaxProcesses(t *testing.T) {
	t.Parallel()
	lock := filepath.Join(t.TempDir(), "lock")
	s := mustOpen(t, configure(t, with{"max_processes": 1}, "alone "+lock, "cat", "leave "+lock))
	var runs sync.WaitGroup
	for range 4 {
		runs.Go(func() {
			if _, err := s.Run(t.Context(), steptest.Input{Content: make([]byte, 1<<20)}); err != nil {
				t.Error(err)
			}
		})
	}
	runs.Wait()
}

func TestTimeoutWhileWaitingIsARetry(t *testing.T) {
	race.Synctest(t, func(t *testing.T) {
		s := &step{settings: settings{Run: []string{"program"}}, slots: make(chan struct{})}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		if err := s.Process(ctx, nil, nil); !sdk.IsBusy(err) {
			t.Errorf("got %v, want a busy error", err)
		}
	})
}

func TestResultEncodings(t *testing.T) {
	for data, want := range map[string]string{
		"":                             "",
		"\xef\xbb\xbf{\"name\":\"é\"}": "é",
		"\xff\xfe{\x00\"\x00n\x00a\x00m\x00e\x00\"\x00:\x00\"\x00\xe9\x00\"\x00}\x00": "é",
		"{\"name\":\"\xe9\"}":    "the file is not in UTF-8",
		`{"properties":{"n":1}}`: "unexpected number at byte 20",
		"{}{}":                   "more text follows the object",
	} {
		r, err := parseResult([]byte(data))
		if err != nil {
			r.Name = err.Error()
		}
		if r.Name != want {
			t.Errorf("%q: got %q, want %q", data, r.Name, want)
		}
	}
}
