package main

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

func TestReleasedSpellingsDoTheSame(t *testing.T) {
	for released, current := range map[string]string{
		"deployment list -o json":               "application history -o json",
		"deployment show":                       "application show",
		"deployment diff hosts.yaml":            "application diff hosts.yaml",
		"deployment rollback":                   "application rollback",
		"deployment graph":                      "application graph",
		"route test --location supplier-orders": "test route --location supplier-orders",
		"step test -f hosts.yaml --port a -":    "test step -f hosts.yaml --port a -",
		"batch list erp":                        "port batch list erp",
		"batch close erp":                       "port batch close erp",
		"cluster token":                         "cluster token create",
	} {
		observe := func(command string) string {
			text, _, _ := strings.Cut(flagCase{command: command}.observe(t, ""), "for help, run")
			return timeoutParameter.ReplaceAllString(text, "")
		}
		if got, want := observe(current), observe(released); got != want {
			t.Errorf("%s:\n%s\nbut %s:\n%s", current, got, released, want)
		}
	}
}

// timeoutParameter matches the remaining time in a request.
var timeoutParameter = regexp.MustCompile(`timeout=\S+`)

func TestADirectoryNamedLikeATestSubcommandIsStillTested(t *testing.T) {
	t.Chdir(t.TempDir())
	check := func(line, want string) {
		t.Helper()
		root := newRootCommand(&cli{})
		preferTestDirectory(root, strings.Fields(line))
		if got := pathOf(commandAt(root, line)); got != want {
			t.Errorf("%s runs %s, want %s", line, got, want)
		}
	}
	check("test route", "test route")
	must(os.Mkdir("route", 0o700))
	must(os.Mkdir("step", 0o700))
	check("test route", "test")
	check("-o json test --update route --context production", "test")
	check("test step more.yaml --set a=b", "test")
	check("test route --location inbox", "test route")
	check("test step -f . --port erp a.csv", "test step")
	check("test step --help", "test step")
	fairlead(t, "test", "route").expect(t, exitInvalid, "`fairlead test --help`")
}

func TestHelpListsToolsSeparately(t *testing.T) {
	help := fairlead(t, "--help").out + fairlead(t, "node", "--help").out
	for _, name := range []string{"deployment", "route", "batch", "demo", "pprof"} {
		if strings.Contains(help, "\n  "+name+" ") {
			t.Errorf("the help lists %s", name)
		}
	}
	fairlead(t, "help", "tools").expect(t, exitOK, tools...)
}

func TestGuessesLeadToTheRightCommand(t *testing.T) {
	for line, want := range map[string]string{
		"logs -f": "fairlead events", "silence": "fairlead alert mute", "retry": "fairlead message resume", "stop erp": "fairlead port stop",
		"message retry --all": "fairlead message resume", "console": "listen.http", "rollback": "fairlead application rollback",
		"port status": "mean:\n  fairlead port show", "messages": "fairlead message ", "port show erp --bogus": "unknown flag",
	} {
		fairlead(t, strings.Fields(line)...).expect(t, exitInvalid, want)
	}
	root := newRootCommand(&cli{})
	for _, guess := range guesses {
		for _, path := range guess.commands {
			if pathOf(commandAt(root, path)) != path {
				t.Errorf("there is no command %s", path)
			}
		}
	}
}

func TestDiffExplainsADirectoryThatLooksLikeAName(t *testing.T) {
	fairlead(t, "application", "diff", "orders").expect(t, exitInvalid, "write ./orders")
}
