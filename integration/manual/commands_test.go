package manual

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/fairlead-io/fairlead/internal/testkit/testcluster"
)

var (
	// invocation matches fairlead in command position, and captures its arguments.
	invocation  = regexp.MustCompile(`(?:^|[|;&] |\$\()\s*(?:\$ |do |sudo |docker (?:compose )?exec (?:-i )?\S+ |\w+=\S+ )*(?:bin/)?fairlead ([^|;&#<>)]*)`)
	quoted      = regexp.MustCompile(`'[^']*'|"[^"]*"`)
	commandName = regexp.MustCompile(`^[a-z][a-z-]*$`)
	flagName    = regexp.MustCompile(`^\[?(--?[a-z][\w.-]*)`)
	flagHelp    = regexp.MustCompile(`(?m)^ +(?:(-\w), )?(--[\w.-]+)( \S)?`)
)

// A commandTree checks command lines against the help of the real program. It only ever runs
// commands with --help.
type commandTree struct {
	program string
	cache   map[string]string
}

func (c *commandTree) help(command []string) string {
	key := strings.Join(command, " ")
	if _, ok := c.cache[key]; !ok {
		// An unknown command prints nothing to standard output, or its parent's help.
		out, _ := exec.Command(c.program, append(strings.Fields(key), "--help")...).Output()
		c.cache[key] = string(out)
	}
	return c.cache[key]
}

// flag reports whether the command has the flag, and whether the flag takes a value. Global flags
// are listed in the root command's help.
func (c *commandTree) flag(command []string, name string) (known, takesValue bool) {
	for _, match := range flagHelp.FindAllStringSubmatch(c.help(nil)+c.help(command), -1) {
		if match[1] == name || match[2] == name {
			return true, match[3] != ""
		}
	}
	return false, false
}

// check returns an error if args name a command or flag that does not exist.
func (c *commandTree) check(args []string) error {
	if len(args) > 0 && args[0] == "help" {
		return nil // it searches the manual for any other words
	}
	var command []string
	for i := 0; i < len(args); i++ {
		arg := args[i]
		if match := flagName.FindStringSubmatch(arg); match != nil {
			known, takesValue := c.flag(command, match[1])
			if !known {
				return fmt.Errorf("unknown flag %s", match[1])
			}
			if takesValue && !strings.Contains(arg, "=") {
				i++
			}
			continue
		}
		parent := c.help(command)
		if !strings.Contains(parent, "[command]") {
			continue // an argument
		}
		if !commandName.MatchString(arg) {
			return nil // a placeholder, such as COMMAND
		}
		longer := append(slices.Clone(command), arg)
		if help := c.help(longer); help != "" && help != parent {
			command = longer
		} else if !strings.Contains(parent, "[FILE|DIR]") { // test takes paths as well as subcommands
			return fmt.Errorf("unknown command %q", strings.Join(longer, " "))
		}
	}
	return nil
}

// codeLines calls visit for each inline code span and each line of a code block.
func (p page) codeLines(visit func(line int, code string)) {
	for _, match := range codeSpan.FindAllStringIndex(p.text, -1) {
		span := strings.Trim(p.text[match[0]:match[1]], "`")
		visit(lineAt(p.text, match[0]), strings.ReplaceAll(span, "\n", " "))
	}
	for i, line := range strings.Split(p.text, "\n") {
		if strings.HasPrefix(line, "    ") {
			visit(i+1, line)
		}
	}
	for _, b := range p.blocks {
		for i, line := range strings.Split(strings.ReplaceAll(b.code, "\\\n", " "), "\n") {
			visit(b.line+1+i, line)
		}
	}
}

func TestCommandLinesUseRealCommandsAndFlags(t *testing.T) {
	t.Parallel()
	tree := &commandTree{program: filepath.Join(testcluster.BinDir(t), "fairlead"), cache: map[string]string{}}
	for _, wrong := range []string{"stauts", "node explode", "node list --verbose", "-o json host lisst"} {
		if tree.check(strings.Fields(wrong)) == nil {
			t.Errorf("the check accepts fairlead %s", wrong)
		}
	}
	checked := 0
	for _, p := range allPages(t) {
		p.codeLines(func(line int, code string) {
			for _, match := range invocation.FindAllStringSubmatch(quoted.ReplaceAllString(code, "VALUE"), -1) {
				checked++
				if err := tree.check(strings.Fields(match[1])); err != nil {
					t.Errorf("%s:%d: %v in: %s", p.path, line, err, code)
				}
			}
		})
	}
	if checked < 100 {
		t.Errorf("found only %d command lines; has the format of the pages changed?", checked)
	}
}
