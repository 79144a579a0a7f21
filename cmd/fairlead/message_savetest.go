package main

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/control/flowtest"
)

func newMessageSaveTestCommand(c *cli) *cobra.Command {
	return &cobra.Command{
		Use:   "save-test ID NAME",
		Short: "Save a message as a test of the application in this directory",
		Long: `Create tests/NAME with a message's content, its properties and the stored responses to its calls.
The test has no expected files yet. Once the application handles the message correctly, record them
with 'fairlead test --run NAME --update'. Check the files for personal data before you commit them.`,
		Example: "  fairlead message save-test 0199a0b0-0000-7000 empty-quantity",
		Args:    cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir, err := flowtest.PathOf(".", args[1])
			if err != nil {
				return &usageError{err}
			}
			if !isApplicationDir(".") {
				return &usageError{errors.New("this directory has no application; run the command in the application's directory")}
			}
			client, err := c.dial()
			if err != nil {
				return err
			}
			defer client.Close()
			ctx, cancel := c.withTimeout(cmd, changeTimeout)
			defer cancel()
			test, err := client.MessageTestCase(ctx, args[0])
			if err != nil {
				return err
			}
			if err := flowtest.Write(dir, test); err != nil {
				return fmt.Errorf("save the test: %w", err)
			}
			for _, text := range test.Warnings {
				c.warnf("warning: %s", text)
			}
			return c.print(map[string]string{"dir": dir}, func(p *page) {
				p.linef(plain, "Saved %s. To record its results, run: fairlead test --run %s --update", dir, args[1])
			})
		},
		ValidArgsFunction: c.complete(messageIDs),
	}
}
