package command

import (
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/steps/commanddir"
	"github.com/fairlead-io/fairlead/sdk"
)

// Values of settings.Output.
const (
	outputContent = "content"
	outputNone    = "none"
	outputParts   = "parts"
)

type settings struct {
	Run          []string              `json:"run" command:"true" jsonschema:"required,minItems=1" jsonschema_description:"Program and arguments. The program must be in the node's secrets.command_dir. Arguments are passed as written, without a shell."`
	Output       string                `json:"output" jsonschema:"enum=content,enum=none,enum=parts,default=content" jsonschema_description:"What the program produces: new content on standard output, none if it only checks the message or sets properties, or parts as files in $FAIRLEAD_PARTS."`
	AllowEmpty   bool                  `json:"allow_empty,omitempty" jsonschema_description:"Accept empty content. With output: parts, drop a message that has no parts. By default, both fail the message."`
	Env          map[string]sdk.Secret `json:"env,omitempty" jsonschema_description:"Environment variables for the program. Values may be secrets."`
	SuccessCodes []int                 `json:"success_codes,omitempty" jsonschema_description:"Exit codes that mean success. A code that is in none of the lists fails the message. Default: 0."`
	RetryCodes   []int                 `json:"retry_codes,omitempty" jsonschema_description:"Exit codes that mean the message should be tried again later. Default: 75 (temporary failure), 126 and 127 (a script cannot run a program)."`
	DropCodes    []int                 `json:"drop_codes,omitempty" jsonschema_description:"Exit codes that drop the message. Default: none."`
	MaxOutput    int64                 `json:"max_output" jsonschema:"minimum=1,default=1073741824" jsonschema_description:"Maximum size of the new content, or of all parts together, in bytes."`
	MaxParts     int                   `json:"max_parts" jsonschema:"minimum=1,maximum=1000000,default=100000" jsonschema_description:"Maximum number of parts of one message."`
	MaxProcesses int                   `json:"max_processes,omitempty" jsonschema:"minimum=1,maximum=1024" jsonschema_description:"Maximum number of messages that this step processes concurrently on one node. Default: the number of CPUs."`
}

var (
	programName  = regexp.MustCompile(`^` + commanddir.NamePattern + `$`)
	reference    = regexp.MustCompile(`\$\{(secret|env|file|command):`)
	variableName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)
	// loadsCode matches well-known variables that make a program run code from elsewhere, such as
	// from the deployment's files.
	loadsCode = regexp.MustCompile(`(?i)^((LD|DYLD|MONO|DOTNET|COR|CORECLR)_.*|PATH|PATHEXT|COMSPEC|ENV|BASH_ENV|SHELLOPTS|PS4|GCONV_PATH|OPENSSL_(CONF|MODULES|ENGINES)|LIBXSLT_PLUGINS_PATH|` +
		`PYTHON(PATH|HOME|USERBASE|WARNINGS)|PERL5?LIB|PERL5OPT|RUBY(LIB|OPT)|NODE_(OPTIONS|PATH)|CLASSPATH|JAVA_TOOL_OPTIONS|(_|JDK_)JAVA_OPTIONS|PSMODULEPATH)$`)
)

// Validate implements [sdk.Properties].
func (s settings) Validate() error {
	var errs []error
	problem := func(property, format string, args ...any) {
		errs = append(errs, sdk.PropertyErrorf(property, format, args...))
	}
	switch {
	case len(s.Run) == 0 || !programName.MatchString(s.Run[0]):
		problem("run", "must start with the name of a program in the node's secrets.command_dir, without a directory; write each argument as its own list item")
	case slices.ContainsFunc(s.Run, reference.MatchString):
		problem("run", "a reference in an argument shows its value to every local user in ps; pass the value in env")
	case strings.Contains(strings.Join(s.Run, ""), "\x00"):
		problem("run", "contains a NUL character")
	}
	if !slices.Contains([]string{outputContent, outputNone, outputParts}, s.Output) {
		problem("output", "must be content, none or parts")
	}
	for _, name := range slices.Sorted(maps.Keys(s.Env)) {
		switch {
		case !variableName.MatchString(name):
			problem("env", "%q is not a variable name; use only letters, digits and underscores", name)
		case strings.HasPrefix(strings.ToUpper(name), "FAIRLEAD_"):
			problem("env", "%s is reserved; use a name that does not start with FAIRLEAD_", name)
		case loadsCode.MatchString(name):
			problem("env", "%s could run code from outside secrets.command_dir; set it in a wrapper script in that directory", name)
		case strings.Contains(s.Env[name].Reveal(), "\x00"):
			problem("env", "the value of %s contains a NUL character; encode it, for example in Base64", name)
		}
	}
	seen := map[int]bool{}
	for _, code := range slices.Concat(s.successCodes(), s.DropCodes, s.RetryCodes) {
		if seen[code] {
			problem("", "exit code %d appears more than once in success_codes, retry_codes and drop_codes", code)
		}
		seen[code] = true
	}
	return errors.Join(errs...)
}

func (s settings) successCodes() []int {
	if len(s.SuccessCodes) == 0 {
		return []int{0}
	}
	return s.SuccessCodes
}

// retryCodes has the lowest precedence, so another list may claim one of the defaults.
func (s settings) retryCodes() []int {
	if s.RetryCodes == nil {
		return []int{75, 126, 127} // EX_TEMPFAIL of sysexits.h, and a shell's "cannot execute" and "not found"
	}
	return s.RetryCodes
}
