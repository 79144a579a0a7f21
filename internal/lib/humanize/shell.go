package humanize

import (
	"regexp"
	"strings"
)

var plainWord = regexp.MustCompile(`^[\w:/.,-]+$`)

// ShellWord quotes text for a command that the user can paste into a POSIX shell.
func ShellWord(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}
