package main

import (
	"errors"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/doctor"
	"github.com/fairlead-io/fairlead/runtime/node/settings"
)

func newDoctorCommand(c *cli) *cobra.Command {
	var file, bundle, log string
	cmd := &cobra.Command{
		Use:   "doctor",
		Short: "Examine this machine and the cluster, and say what would fail",
		Long: `Examine this machine by the node file: how quickly its disk keeps what is written, free space,
certificates, the other nodes' addresses. Then ask the node, if it runs, for the alerts of
` + "`fairlead status`" + `, failover readiness and versions. Run it as the user of the service. The exit status is 1 if
something is wrong, and 0 if there are only warnings.

--bundle writes all of that to a zip file for somebody who helps from afar, with status,
events, metrics and settings, and without passwords and keys.`,
		Example: "  fairlead doctor -c /etc/fairlead/node.yaml\n  fairlead doctor -c node.yaml --bundle support.zip --log fairlead.log",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			findings, err := c.examineNode(cmd, file)
			if err != nil {
				return err
			}
			if err := c.print(findings, func(p *page) { renderFindings(p, findings) }); err != nil {
				return err
			}
			if bundle != "" {
				if err := c.writeBundle(cmd, bundle, file, log, findings); err != nil {
					return err
				}
			}
			if doctor.Worst(findings) == doctor.Wrong {
				return errors.New("something is wrong, see above")
			}
			return nil
		},
	}
	cmd.Flags().StringVarP(&file, "config", "c", "", "node file of this machine (default: only the running node is asked)")
	cmd.Flags().StringVar(&bundle, "bundle", "", "zip file to write for support")
	cmd.Flags().StringVar(&log, "log", "", "with --bundle, the node's log, whose end goes into it")
	must(cmd.MarkFlagFilename("config", "yaml", "yml", "toml", "json"))
	return cmd
}

func (c *cli) examineNode(cmd *cobra.Command, file string) ([]doctor.Finding, error) {
	var findings []doctor.Finding
	if file != "" {
		n, err := config.LoadNode(file, config.WithEnvironment(os.Environ), config.WithAdapterDirs(c.adapterDirs(nil)))
		if err != nil {
			return nil, err
		}
		findings = doctor.Machine(cmd.Context(), settings.LastKnown(n).Node, time.Now())
		if !cmd.Flags().Changed("address") {
			c.flags.Address = "unix:" + n.Listen.Socket
		}
	}
	client, err := c.dial()
	if err != nil {
		return nil, err
	}
	defer client.Close()
	ctx, cancel := c.bounded(cmd, readTimeout)
	defer cancel()
	s, err := client.Status(ctx)
	if err != nil && file == "" {
		return nil, err
	}
	if err != nil {
		return append(findings, doctor.Finding{About: "node", State: doctor.Warning, Text: err.Error(), Remedy: "start it: the cluster is not examined without it"}), nil
	}
	return append(findings, doctor.Cluster(s)...), nil
}

func renderFindings(p *page, findings []doctor.Finding) {
	styles := map[doctor.State]style{doctor.Fine: good, doctor.Warning: warn, doctor.Wrong: bad}
	for _, f := range findings {
		p.say(styles[f.State], "%-8s %s: %s", f.State, f.About, f.Text)
		if f.Remedy != "" {
			p.say(plain, "         %s", f.Remedy)
		}
	}
}
