package main

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

const passphraseEnv = "FAIRLEAD_PASSPHRASE"

// passphraseFlag is the --passphrase-file flag.
type passphraseFlag struct{ file string }

func (f *passphraseFlag) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.file, "passphrase-file", "", "file that contains the passphrase (default: $"+passphraseEnv+", or prompt)")
	must(cmd.MarkFlagFilename("passphrase-file"))
}

// passphrase reads the passphrase from the file, the environment or the terminal. A new one must
// be typed twice.
func (c *cli) passphrase(f passphraseFlag, isNew bool) (string, error) {
	text := c.env.getenv(passphraseEnv)
	if f.file != "" {
		data, err := os.ReadFile(f.file)
		if err != nil {
			return "", &usageError{err}
		}
		text = strings.TrimRight(string(data), "\r\n")
	}
	if text != "" {
		if isNew && isShort(text) { // refusing would stop a scheduled backup
			c.warnf("warning: the passphrase is easy to guess; use at least %d characters", apitypes.MinPassphrase)
		}
		return text, nil
	}
	in, ok := c.env.in.(*os.File)
	if !ok || !term.IsTerminal(int(in.Fd())) {
		return "", &usageError{errors.New("no passphrase: use --passphrase-file or set $" + passphraseEnv)}
	}
	ask := func(prompt string) (string, error) {
		fmt.Fprint(c.env.err, prompt+": ")
		typed, err := term.ReadPassword(int(in.Fd()))
		fmt.Fprintln(c.env.err)
		return string(typed), err
	}
	text, err := ask("Passphrase")
	if err != nil || text == "" {
		return "", &usageError{errors.Join(err, errors.New("the passphrase is empty"))}
	}
	if isNew {
		if isShort(text) {
			return "", &usageError{fmt.Errorf("the passphrase is easy to guess; use at least %d characters", apitypes.MinPassphrase)}
		}
		if again, err := ask("Repeat passphrase"); err != nil || again != text {
			return "", &usageError{errors.Join(err, errors.New("the passphrases do not match"))}
		}
	}
	return text, nil
}

func isShort(passphrase string) bool {
	return utf8.RuneCountInString(passphrase) < apitypes.MinPassphrase
}
