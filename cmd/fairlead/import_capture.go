package main

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/authoring/gendir"
	"github.com/fairlead-io/fairlead/internal/control/flowtest"
)

// captureImport holds the flags of `import tests`.
type captureImport struct {
	tests          flowTests
	capture        flowtest.Capture
	received, sent []string
	name           string
}

func newImportTestsCommand(c *cli) *cobra.Command {
	var i captureImport
	cmd := &cobra.Command{
		Use:   "tests [FILE|DIR]...",
		Short: "Create tests from the files that BizTalk received and sent",
		Long: `Create a test for each file that BizTalk received, in an application (default: the current
directory). The expected outputs are the files that BizTalk sent. The command runs the application's
steps to find the input that each of them belongs to, so their names can be random. XML and JSON are
compared canonically. Nothing is sent.

Running the command again replaces the tests of the same --name, but never your edits. The exit
status is 1 if a result differs, or if a sent file matches no input.`,
		Example: "  fairlead import tests --received orders=capture/in --sent erp=capture/erp --ignore //Created",
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(i.received) == 0 || len(i.sent) == 0 {
				return &usageError{errors.New("specify the inputs with --received, and BizTalk's outputs with --sent")}
			}
			i.capture.Received, i.capture.Sent = captureFolders(i.received), captureFolders(i.sent)
			if i.name = cmp.Or(i.name, i.capture.Received[0].Endpoint, "biztalk"); !captureName.MatchString(i.name) {
				return &usageError{fmt.Errorf("invalid --name %q: use letters, digits, hyphens and underscores", i.name)}
			}
			if err := i.tests.app.locate(c, args); err != nil {
				return err
			}
			return i.run(c, cmd)
		},
	}
	i.tests.app.flags(cmd)
	f := cmd.Flags()
	f.StringArrayVar(&i.received, "received", nil, "folder with a receive location's inputs, as `LOCATION=DIR`; repeatable")
	f.StringArrayVar(&i.sent, "sent", nil, "folder with BizTalk's outputs for a send port, as `PORT=DIR`; repeatable")
	f.StringArrayVar(&i.capture.Ignore, "ignore", nil, "`path` of a field that differs in every run, such as /Invoice/Created or //@id; repeatable")
	f.StringArrayVar(&i.capture.IgnorePorts, "ignore-port", nil, "send `port` whose outputs were not captured; repeatable")
	f.StringVar(&i.name, "name", "", "`prefix` of the tests' names (default: the first location in --received)")
	return cmd
}

var captureName = regexp.MustCompile(`^[\w-]{1,100}$`)

// captureFolders parses [ENDPOINT=]DIR.
func captureFolders(flags []string) (all []flowtest.Folder) {
	for _, text := range flags {
		endpoint, dir, named := strings.Cut(text, "=")
		if !named || !captureName.MatchString(endpoint) {
			endpoint, dir = "", text
		}
		all = append(all, flowtest.Folder{Endpoint: endpoint, Dir: dir})
	}
	return all
}

func (i *captureImport) run(c *cli, cmd *cobra.Command) error {
	cfg, err := i.tests.configure(c, cmd)
	if err != nil {
		return err
	}
	runner := flowtest.NewRunner(cfg)
	defer runner.Close()
	c.startProgress(cmd.Context(), "Running the inputs", nil)
	imported, err := runner.Import(cmd.Context(), i.name, i.capture)
	if err != nil {
		return cmp.Or[error](cmd.Context().Err(), &usageError{err})
	}
	dir := filepath.Join(i.tests.app.dir, flowtest.Dir)
	kept, err := gendir.Set{Manifest: "." + i.name + ".json", Files: imported.Files}.Write(dir)
	if errors.Is(err, gendir.ErrEdited) {
		return &usageError{fmt.Errorf("the import %w; nothing was written. Remove those tests, or choose another --name", err)}
	} else if err != nil {
		return err
	}
	c.warnAboutEdits(dir, kept)
	failed := 0
	for _, t := range imported.Tests {
		if t.State != flowtest.Passed {
			failed++
		}
	}
	if err := c.print(imported, func(p *page) { i.render(p, dir, imported, failed) }); err != nil {
		return err
	}
	if failed+len(imported.Unmatched) > 0 {
		return &statusError{exitFailed}
	}
	return nil
}

func (c *cli) warnAboutEdits(dir string, kept []string) {
	for _, file := range kept {
		c.warnf("kept your changes to %s; these results do not reflect them", filepath.Join(dir, file))
	}
}

func (i *captureImport) render(p *page, dir string, imported *flowtest.Imported, failed int) {
	renderTestResults(p, imported.Tests)
	renderList(p, warn, "No output of BizTalk was found for these inputs:", imported.WithoutOutput)
	renderList(p, bad, "These outputs of BizTalk match no input:", imported.Unmatched)
	if len(imported.Unmatched) > 0 {
		p.linef(plain, "Their inputs are missing, or the application does not produce them. fairlead test fails while they are in %s.", filepath.Join(dir, flowtest.UnmatchedTest(i.name)))
	}
	p.WriteByte('\n')
	p.linef(plain, "Wrote the tests to %s: %d passed, %d failed.", dir, len(imported.Tests)-failed, failed)
	if failed > 0 {
		p.linef(plain, "If a field differs in every run, import again with --ignore PATH.")
	}
}

func renderList(p *page, s style, heading string, lines []string) {
	if len(lines) > 0 {
		p.WriteByte('\n')
		p.linef(s, "%s", heading)
	}
	for _, line := range lines {
		p.linef(plain, "  %s", line)
	}
}
