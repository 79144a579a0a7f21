package main

import (
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// lastOpenRelease is the last release whose nodes were open unless their files closed them.
const lastOpenRelease = 8

// nodeStep is a step that some nodes may require before the upgrade.
type nodeStep struct {
	Subject string `json:"subject"`
	Text    string `json:"text"`
	// Nodes has names of nodes or paths of node files.
	Nodes []string `json:"nodes"`
	// Invalid means that the new release refuses the node file.
	Invalid bool `json:"invalid,omitempty"`
}

// nodeFiles are the node files that `upgrade preview` was given.
type nodeFiles struct {
	valid   map[string]*config.Node // by path
	refused []nodeStep
}

func readNodeFiles(paths []string) (nodeFiles, error) {
	files := nodeFiles{valid: map[string]*config.Node{}}
	for _, path := range paths {
		file, err := config.LoadNode(path, config.Offline())
		findings, invalid := errors.AsType[config.Findings](err)
		switch {
		case err == nil:
			files.valid[path] = file
		case !invalid:
			return files, err
		}
		for _, f := range findings {
			if f.Severity == config.Error {
				files.refused = append(files.refused, nodeStep{"The node will not start", f.String(), []string{path}, true})
			}
		}
	}
	return files, nil
}

// steps lists the nodes that the new defaults close, or separate from the nodes of an earlier release.
func (f nodeFiles) steps(ctx context.Context, n *api.Client, nodes []api.NodeStatus) ([]nodeStep, error) {
	if oldestRelease(nodes) > lastOpenRelease {
		return f.refused, nil
	}
	settings, err := n.ClusterSettings(ctx)
	if problem, ok := errors.AsType[*api.Problem](err); ok && problem.Status == http.StatusNotFound { // 0.1.0
		settings, err = &api.ClusterSettings{}, nil
	}
	if err != nil {
		return nil, err
	}
	steps := []nodeStep{{
		Subject: "HTTP access", Nodes: f.closing(settings.Values),
		Text: "The console, API and metrics require a token, unless the node file sets listen.http_access: open. Run `fairlead token create NAME` for each client first.",
	}, {
		Subject: "Cluster ports", Nodes: f.unprotected(nodes),
		Text: "An upgraded node cannot reach the others. Stop all nodes to upgrade them, or add tls.insecure: true to each node file as you upgrade that node.",
	}}
	steps = slices.DeleteFunc(steps, func(s nodeStep) bool { return len(s.Nodes) == 0 })
	return append(steps, f.refused...), nil
}

// named returns the file of a node, or nil if it was not given.
func (f nodeFiles) named(node string) *config.Node {
	for _, file := range f.valid {
		if file.Node.Name == node {
			return file
		}
	}
	return nil
}

// closing returns the nodes whose HTTP port is open only by default. Earlier releases report the
// default like an explicit value.
func (f nodeFiles) closing(values []api.Setting) (nodes []string) {
	for _, v := range values {
		switch {
		case v.Key != config.KeyHTTPAccess:
		case v.Source == api.SourceCluster:
			return nil
		case v.Value == config.HTTPOpen && !v.Overridden:
			nodes = append(nodes, v.Nodes...)
		}
	}
	return slices.DeleteFunc(nodes, func(node string) bool {
		file := f.named(node)
		return file != nil && !file.RequiresAuthentication()
	})
}

// unprotected returns the nodes that start to encrypt traffic between nodes.
func (f nodeFiles) unprotected(nodes []api.NodeStatus) (names []string) {
	if len(nodes) == 1 {
		return nil
	}
	for _, node := range nodes {
		changes := node.State == "alive" && node.CertificateExpires == nil
		if file := f.named(node.Name); file != nil {
			hasKey := file.Cluster.GossipKey != "" || file.Cluster.Secret != ""
			protected := file.TLS.Enabled() && hasKey
			changes = !protected && !file.TLS.Insecure
		}
		if changes {
			names = append(names, node.Name)
		}
	}
	return names
}

// refusedPrograms lists the endpoints whose token_command a node file does not allow.
func (f nodeFiles) refusedPrograms(d *config.Deployment) (steps []previewedChange) {
	endpoints := map[string]map[string]any{}
	for name, l := range d.ReceiveLocations {
		endpoints["location "+name] = l.Endpoint
	}
	for name, p := range d.SendPorts {
		endpoints["port "+name] = p.Endpoint
	}
	for _, path := range slices.Sorted(maps.Keys(f.valid)) {
		file := f.valid[path]
		for _, name := range slices.Sorted(maps.Keys(endpoints)) {
			_, err := file.Secrets.Confine(endpoints[name], []string{"token_command"})
			if err != nil && file.Node.Role != "witness" {
				steps = append(steps, previewedChange{"The endpoint stops with " + path, err.Error(), []string{name}})
			}
		}
	}
	return steps
}

func renderNodeSteps(p *page, steps []nodeStep) {
	if len(steps) > 0 {
		p.linef(plain, "")
		p.linef(bold, "Nodes")
	}
	for _, s := range steps {
		renderRows(p, warn, "Check", []previewedChange{{s.Subject, s.Text, s.Nodes}})
	}
}
