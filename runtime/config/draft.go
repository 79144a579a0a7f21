package config

import (
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/queue/batchconfig"
)

// DraftEndpoint is one location or port of a deployment file that may be incomplete.
type DraftEndpoint struct {
	Name       string         `json:"name"`
	Receive    bool           `json:"receive"`
	Adapter    string         `json:"adapter"`
	Properties map[string]any `json:"properties"`
	// Application is empty if the file names none.
	Application string `json:"application,omitempty"`
	// Pinned has the checksums that the file pins for the adapter.
	Pinned []string `json:"pinned,omitempty"`
	// Host and PossibleOwners are empty if the file does not have them yet.
	Host           string   `json:"host"`
	PossibleOwners []string `json:"possible_owners"`
}

// ParseDraftEndpoint validates the adapter and properties of one endpoint as [ParseDeployment] does,
// and ignores errors in the rest of the file. If they are invalid, the error is of type [Findings].
func ParseDraftEndpoint(file string, data []byte, facts Facts, name string, receive bool) (*DraftEndpoint, error) {
	s, err := deploymentSchema()
	if err != nil {
		return nil, err
	}
	c := readDeployment(file, data, facts, s)
	if c.root == nil {
		return nil, c.findings.listed()
	}
	if err := c.loadUsedAdapters(); err != nil {
		return nil, err
	}
	c.removeRetiredProperties()
	section := "send_ports"
	if receive {
		section = "receive_locations"
	}
	written := name
	if !receive && c.gathers(name) {
		name += batchconfig.SenderSuffix
	}
	at := keyPath{section, name}
	e := &DraftEndpoint{Name: written, Receive: receive, Adapter: c.text(section, name, "adapter"), Host: c.text(section, name, "host")}
	if _, ok := c.lookup(at.with("endpoint")).(map[string]any); !ok || e.Adapter == "" {
		c.errorf(at, "add them", "needs an adapter and an endpoint")
		return nil, c.findings.listed()
	}
	if err := newEndpointCheck(c).run(section, name); err != nil {
		return nil, err
	}
	c.octals()
	own := slices.DeleteFunc(c.findings, func(f Finding) bool {
		return !strings.HasPrefix(f.Path, c.render(at.with("endpoint"))) && f.Path != c.render(at.with("adapter"))
	})
	if own.Failed() {
		return nil, own.listed()
	}
	e.Application, _ = c.value["application"].(string)
	e.Pinned = PinsIn(file, data)[e.Adapter].SHA256
	e.Properties = c.endpoint(section, name)
	owners, _ := c.lookup(keyPath{"hosts", e.Host, "possible_owners"}).([]any)
	for _, owner := range owners {
		if node, ok := owner.(string); ok {
			e.PossibleOwners = append(e.PossibleOwners, node)
		}
	}
	return e, nil
}
