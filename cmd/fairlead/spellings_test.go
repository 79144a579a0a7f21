package main

import (
	"strings"
	"testing"
)

func TestHelpListsToolsSeparately(t *testing.T) {
	help := fairlead(t, "--help").out + fairlead(t, "node", "--help").out
	for _, name := range []string{"demo", "pprof"} {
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
		"deployment list": "fairlead application", "batch list": "fairlead port batch", "route test": "fairlead test route",
		"port status": "mean:\n  fairlead port show", "messages": "fairlead message ", "port show erp --bogus": "unknown flag",
		"message search 4711": "message list --search WORDS",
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
