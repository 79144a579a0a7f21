package main

import (
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// defaultChange is something that an upgrade changes for applications with earlier defaults.
type defaultChange struct {
	// since is the first release whose defaults have the new behavior.
	since         string
	subject, text string
	// isStep means that the user may have to act before the upgrade.
	isStep  bool
	affects func(e previewedEndpoint) bool
}

type previewedEndpoint struct {
	adapter string
	sends   bool
	// replies means that a location names the port in reply_from.
	replies    bool
	properties map[string]any
	steps      []config.Step
}

func (e previewedEndpoint) uses(adapters ...string) bool { return slices.Contains(adapters, e.adapter) }
func (e previewedEndpoint) sets(property string) bool    { return e.properties[property] != nil }

func (e previewedEndpoint) hasDefaultWait() bool {
	return !e.sends && !slices.ContainsFunc([]string{"stable_for", "max_write_pause", "done_file"}, e.sets)
}

func (e previewedEndpoint) isLocal() bool {
	address, _ := e.properties["address"].(string)
	host := (&url.URL{Host: address}).Hostname()
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}

var defaultChanges = []defaultChange{
	{
		since: "0.6", subject: "TLS", isStep: true,
		text: "The endpoint stops unless its server offers TLS with a trusted certificate. Set tls: none to keep sending the password in clear.",
		affects: func(e previewedEndpoint) bool {
			return e.uses("ftp", "imap", "pop3", "smtp") && e.sets("password") && !e.sets("tls") && !e.isLocal()
		},
	},
	{
		since: "0.8", subject: "Steps", isStep: true,
		text:    "Mappings calculate exactly, and steps suspend a message instead of dropping or guessing a value. Try real messages with the new `fairlead test step`.",
		affects: func(e previewedEndpoint) bool { return len(e.steps) > 0 },
	},
	{
		since: "0.8", subject: "SQL types", isStep: true,
		text:    "A number of doubtful type suspends its message. Run the new `fairlead validate --live`, and set the types that it asks for.",
		affects: func(e previewedEndpoint) bool { return e.sends && e.uses("sql") },
	},
	{
		since: "0.7", subject: "HTML responses", isStep: true,
		text:    "An HTML page does not confirm a delivery, so the request is sent again. Set expect if the service answers with pages.",
		affects: func(e previewedEndpoint) bool { return e.replies && e.uses("http") && !e.sets("expect") },
	},
	{
		since: "0.8", subject: "max_write_pause", isStep: true,
		text: "Every file waits that long, even if its writer has closed it. Remove the setting unless a writer reopens its files.",
		affects: func(e previewedEndpoint) bool {
			return e.uses("file") && e.sets("max_write_pause") && !e.sets("stable_for")
		},
	},
	{
		since: "0.8", subject: "Message headers",
		text:    "A caller's credentials are not sent, and AMQP 1.0 brokers other than RabbitMQ get Fairlead's properties under names that JMS allows.",
		affects: func(e previewedEndpoint) bool { return e.sends && e.uses("queue") },
	},
	{
		since: "0.6", subject: "File names",
		text: "An email's attachment is saved as ID-NAME instead of ID.",
		affects: func(e previewedEndpoint) bool {
			return e.sends && e.uses("azureblob", "file", "ftp", "s3", "sftp", "smb") && !e.sets("name")
		},
	},
	{
		since: "0.6", subject: "Waiting for writers",
		text:    "A file is picked up after it has not changed for 30s. Set stable_for or done_file to wait less.",
		affects: func(e previewedEndpoint) bool { return e.hasDefaultWait() && e.uses("azureblob", "ftp", "sftp", "smb") },
	},
	{
		since: "0.9", subject: "Waiting for local writers", isStep: true,
		text:    "A file that is not renamed into a local directory is picked up after it has not changed for 30s, or 65s on NFS. Set stable_for or done_file to wait less.",
		affects: func(e previewedEndpoint) bool { return e.hasDefaultWait() && e.uses("file") },
	},
}

// endpointsIn returns the names of the affected locations and ports.
func (c defaultChange) endpointsIn(d *config.Deployment) (names []string) {
	replies := map[string]bool{}
	for _, l := range d.ReceiveLocations {
		replies[l.ReplyFrom] = true
	}
	for _, name := range slices.Sorted(maps.Keys(d.ReceiveLocations)) {
		if l := d.ReceiveLocations[name]; c.affects(previewedEndpoint{l.Adapter, false, false, l.Endpoint, l.Steps}) {
			names = append(names, "location "+name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.SendPorts)) {
		if p := d.SendPorts[name]; c.affects(previewedEndpoint{p.Adapter, true, replies[name], p.Endpoint, p.AllSteps()}) {
			names = append(names, "port "+name)
		}
	}
	return names
}

// sharedAppends lists the ports that stop if their directory is on a share, which only their nodes can tell.
func sharedAppends(d *config.Deployment, nodes []api.NodeStatus) []previewedChange {
	members := slices.DeleteFunc(slices.Clone(nodes), func(n api.NodeStatus) bool { return n.Role == "witness" })
	var ports []string
	for _, name := range slices.Sorted(maps.Keys(d.SendPorts)) {
		p := d.SendPorts[name]
		fileName, _ := p.Endpoint["name"].(string)
		sharesFile := fileName != "" && !strings.Contains(fileName, "fairlead.id")
		appends := p.Adapter == "file" && p.Endpoint["if_exists"] == "append" && sharesFile
		if appends && len(members) > 1 && len(d.Hosts[p.Host].PossibleOwners) != 1 {
			ports = append(ports, "port "+name)
		}
	}
	if len(ports) == 0 {
		return nil
	}
	const text = "The port stops if its directory is on a network share, and its messages wait. Use a batch instead, or a clustered host with one node in possible_owners."
	return []previewedChange{{"Appending", text, ports}}
}
