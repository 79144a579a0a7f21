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
		Short: "Check this machine and the cluster for problems",
		Long: `With --config, check this machine: fsync latency, free disk space, certificates and the addresses
of the other nodes. If the node is running, also check alerts, failover readiness and versions.
Run the command as the service user. The exit status is 1 if there are errors, and 0 if there are
only warnings.

--bundle writes a zip file for support with the results, status, events, metrics and settings.
It contains no passwords or keys.`,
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
				return errors.New("some checks failed; see above")
			}
			return nil
		},
	}
	cmd.Flags().StringVarP(&file, "config", "c", "", "node file of this machine (default: only query the running node)")
	cmd.Flags().StringVar(&bundle, "bundle", "", "write a support bundle to this zip file")
	cmd.Flags().StringVar(&log, "log", "", "with --bundle, include the end of this log file")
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
		c.startProgress(cmd.Context(), progressLabel(cmd), nil)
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
	ctx, cancel := c.withTimeout(cmd, readTimeout)
	defer cancel()
	s, err := client.Status(ctx)
	if err != nil && file == "" {
		return nil, err
	}
	if err != nil {
		remedy := "start the node to check the cluster too"
		if isTimeout(err) {
			remedy = "check the load on this machine, or wait longer with --timeout"
		}
		return append(findings, doctor.Finding{About: "node", State: doctor.Warning, Text: err.Error(), Remedy: remedy}), nil
	}
	return append(findings, doctor.Cluster(s)...), nil
}

func renderFindings(p *page, findings []doctor.Finding) {
	styles := map[doctor.State]style{doctor.Fine: good, doctor.Warning: warn, doctor.Wrong: bad}
	for _, f := range findings {
		p.linef(styles[f.State], "%-8s %s: %s", f.State, f.About, f.Text)
		if f.Remedy != "" {
			p.linef(plain, "         %s", f.Remedy)
		}
	}
}
