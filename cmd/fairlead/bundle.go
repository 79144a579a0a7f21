package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/credential"
	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/doctor"
)

// maxLog is the maximum number of bytes from the end of the log that a bundle includes.
const maxLog = 4 << 20

// writeBundle writes a support bundle. It contains no secrets.
func (c *cli) writeBundle(cmd *cobra.Command, to, file, log string, findings []doctor.Finding) error {
	client, err := c.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := c.withTimeout(cmd, changeTimeout)
	defer cancel()
	names := fetchMaskingNames(ctx, client)
	parts := []doctor.Part{jsonPart("doctor.json", findings, nil), jsonPart("version.json", buildVersion(), nil)}
	if file != "" {
		n, err := config.LoadNode(file, config.WithEnvironment(os.Environ))
		if err == nil {
			names = append(names, n.Masking.Names...)
			n = n.WithoutSecrets()
		}
		parts = append(parts, jsonPart("node.json", n, err)) // secrets are marshaled as ***
	}
	credential.Declare(names)
	if log != "" {
		data, err := readLogTail(log) // it may be older than the names, or than this version
		parts = append(parts, doctor.Part{Name: "log.txt", Data: []byte(names.Text(string(data))), Err: err})
	}
	data, err := doctor.Bundle(append(parts, fetchBundleParts(ctx, client)...), time.Now())
	if err != nil {
		return err
	}
	if err := durable.Replace(to, data); err != nil {
		return fmt.Errorf("write the bundle: %w", err)
	}
	c.warnf("Wrote %s. It contains no passwords or keys, but does contain partner and file names.", to)
	return nil
}

// fetchMaskingNames returns masking.names, or nil if the node does not answer.
func fetchMaskingNames(ctx context.Context, n *api.Client) (names credential.Names) {
	if settings, err := n.ClusterSettings(ctx); err == nil {
		for _, s := range settings.Values {
			if s.Key == "masking.names" {
				names = append(names, strings.Split(s.Value, ",")...)
			}
		}
	}
	return names
}

// fetchBundleParts fetches the parts of the bundle that come from the node.
func fetchBundleParts(ctx context.Context, n *api.Client) []doctor.Part {
	status, err := n.Status(ctx)
	parts := []doctor.Part{jsonPart("status.json", status, err)}
	events, err := n.Events(ctx, 0)
	parts = append(parts, jsonPart("events.json", events, err))
	deployments, err := n.Deployments(ctx)
	parts = append(parts, jsonPart("deployments.json", deployments, err))
	metrics, err := n.Metrics(ctx)
	parts = append(parts, doctor.Part{Name: "metrics.txt", Data: metrics, Err: err})
	adapters, err := n.Adapters(ctx)
	parts = append(parts, jsonPart("adapters.json", adapters, err))
	deployment, err := redactedDeployment(ctx, n, 0, adapters)
	parts = append(parts, doctor.Part{Name: "deployment.yaml", Data: deployment, Err: err})
	applications, _ := n.Applications(ctx) // the other parts report an outage
	for _, a := range applications {
		if a.Name != appname.Default {
			deployment, err := redactedDeployment(ctx, n, a.Version, adapters)
			parts = append(parts, doctor.Part{Name: "deployment-" + a.Name + ".yaml", Data: deployment, Err: err})
		}
	}
	return parts
}

func redactedDeployment(ctx context.Context, n *api.Client, version uint64, adapters []api.Adapter) ([]byte, error) {
	d, err := n.DeploymentFile(ctx, version)
	if err != nil {
		return nil, err
	}
	facts := map[string]config.AdapterFacts{}
	pins := config.PinsIn(d.Name, []byte(d.Source))
	for _, a := range adapters {
		if pin, pinned := pins[a.Name]; pinned && !slices.Contains(pin.SHA256, a.SHA256) {
			continue // another version may have other secret properties
		}
		var f config.AdapterFacts
		if a.Receive != nil {
			f.ReceiveSchema = a.Receive.Schema
		}
		if a.Send != nil {
			f.SendSchema = a.Send.Schema
		}
		for _, s := range a.Steps.List() {
			f.Steps = append(f.Steps, config.StepFacts{Name: s.Name, Schema: s.Schema})
		}
		facts[a.Name] = f
	}
	return config.Redacted(d.Name, []byte(d.Source), facts)
}

func jsonPart(name string, v any, err error) doctor.Part {
	if err != nil {
		return doctor.Part{Name: name, Err: err}
	}
	data, err := toJSON(v, "  ")
	return doctor.Part{Name: name, Data: data, Err: err}
}

// readLogTail reads the end of a log.
func readLogTail(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, errors.New("not a regular file")
	}
	if _, err := f.Seek(max(0, info.Size()-maxLog), io.SeekStart); err != nil {
		return nil, err
	}
	return io.ReadAll(io.LimitReader(f, maxLog))
}
