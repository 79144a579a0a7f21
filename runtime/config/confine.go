package config

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"github.com/fairlead-io/fairlead/internal/steps/commanddir"
)

// Confine applies the node's rules to the properties of an endpoint that name a program with its
// arguments, such as token_command. The program has to be in CommandDir, and the arguments, which
// every local user can read, must not contain references.
//
// Confine returns a copy of the unresolved properties with each program's full path. A violation is
// an error, unless ConfineCommands is false.
func (s SecretsSection) Confine(properties map[string]any, commands []string) (map[string]any, error) {
	confined := maps.Clone(properties)
	for _, name := range commands {
		words, _ := properties[name].([]any)
		if len(words) == 0 {
			continue
		}
		program, _ := words[0].(string)
		path, violation := s.pathOf(program)
		if violation == nil {
			confined[name] = slices.Concat([]any{path}, words[1:])
			violation = checkArguments(words[1:])
		}
		if violation != nil && s.ConfineCommands {
			return nil, fmt.Errorf("%s: %w", name, violation)
		}
	}
	return confined, nil
}

// pathOf finds a program, given by its name or its full path, in the command directory.
func (s SecretsSection) pathOf(program string) (string, error) {
	path, err := commanddir.Path(s.CommandDir, program)
	if err != nil {
		return "", err
	}
	// Without confinement, a name that is not there is still looked up in PATH.
	if _, err := os.Stat(path); err != nil && !s.ConfineCommands {
		return "", commanddir.Missing(s.CommandDir, program)
	}
	return path, nil
}

func checkArguments(arguments []any) (err error) {
	eachReference(arguments, func(reference) {
		err = errors.New("a reference in an argument shows its value to every local user in ps; let the program read the value itself")
	})
	return err
}
