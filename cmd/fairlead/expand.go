package main

import (
	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/runtime/config"
)

func newExpandCommand(c *cli) *cobra.Command {
	var over overlays
	cmd := &cobra.Command{
		Use:   "expand [FILE|DIR]...",
		Short: "Print a deployment with its tables and variables expanded",
		Long: `Merge a deployment's files as deploy does, repeat each entry that has for_each, replace the variables,
and print the result, which is an ordinary deployment. Without an argument, the command expands the
application in the current directory. No running node is needed.

References such as ${secret:NAME} are printed as they are. To check the result, use 'fairlead validate'.`,
		Example: "  fairlead expand app.yaml\n  fairlead expand . --values values/production.yaml",
		RunE: func(_ *cobra.Command, args []string) error {
			args, err := orCurrentDirectory(args)
			if err != nil {
				return err
			}
			d, err := c.readDeployment(args, over)
			if err != nil {
				return err
			}
			expanded, err := config.Expand(d.name, d.source)
			if err != nil {
				return d.mapPositions(err)
			}
			var content map[string]any
			if err := yaml.Unmarshal(expanded, &content); err != nil {
				return err
			}
			return c.print(content, func(p *page) { p.Write(expanded) })
		},
	}
	over.flags(cmd)
	return cmd
}
