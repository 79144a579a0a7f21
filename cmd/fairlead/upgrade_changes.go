package main

import (
	"maps"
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
	{
		since: "0.9", subject: "Mappings", isStep: true,
		text:    "An object's values come in written order, so a header made with keys needs the values as .[keys[]]. A search without exactly one result, and text used as a number, suspend the message. Try real messages with the new `fairlead test step`.",
		affects: func(e previewedEndpoint) bool { return e.hasStep("transform") },
	},
	{
		since: "0.9", subject: "Records and cells", isStep: true,
		text: "Unlisted trailers, undeclared XML prefixes, records that differ in an extracted value, hidden or merged cells, and formulas in CSV suspend their message. Try real messages with the new `fairlead test step`.",
		affects: func(e previewedEndpoint) bool {
			return e.hasStep("split", "convert", "extract", "xlsx") || e.uses("sql") && e.text("format") == "csv"
		},
	},
	{
		since: "0.9", subject: "Character sets", isStep: true,
		text:    "Text that contradicts its character set suspends its message. Set encoding if X12, EDIFACT or HL7 has accents that are neither UTF-8 nor declared, and send no UTF-8 to a step that expects another set.",
		affects: previewedEndpoint.readsLegacyText,
	},
	{
		since: "0.9", subject: "SQL values", isStep: true,
		text:    "A value that the server would round, a date such as 03/04/2027, or a time whose zone would be dropped suspends its message. Use ROUND, state the date's order, or declare the time as instant.",
		affects: func(e previewedEndpoint) bool { return e.sends && e.uses("sql") && e.text("driver") != "sqlite" },
	},
	{
		since: "0.9", subject: "Unencrypted logins", isStep: true,
		text:    "The endpoint stops unless it uses TLS, which the preview cannot tell for an address in a reference. To keep the login unencrypted, deploy tls: none right after the upgrade.",
		affects: previewedEndpoint.sendsCleartextLogin,
	},
	{
		since: "0.9", subject: "Skipped attachments", isStep: true,
		text: "A skipped attachment is suspended instead of being deleted with its email. After the upgrade, list those that may go in discard_parts.",
		affects: func(e previewedEndpoint) bool {
			skips := e.properties["content"] == "body" || e.setsAny("part_names", "part_types", "part_min_size", "part_max_size")
			return skips && e.deletesEmails()
		},
	},
	{
		since: "0.9", subject: "Opened emails",
		text: "A new email is delivered even if a user has opened it, and marking it as unread does not resend it. Set search: unseen to go by the flag.",
		affects: func(e previewedEndpoint) bool {
			after := e.properties["after_delivery"]
			return e.uses("imap") && (after == nil || after == "mark") && e.properties["search"] != "unseen"
		},
	},
	{
		since: "0.9", subject: "Brokers that discard", isStep: true,
		text: "The port waits if its status warns that the stream or queue can lose messages. Change the broker's setting, or set allow_loss: true.",
		affects: func(e previewedEndpoint) bool {
			return e.sends && e.uses("queue") && e.properties["allow_loss"] != true && e.setsAny("stream", "queue") && e.text("broker") != "embedded:"
		},
	},
	{
		since: "0.9", subject: "Topic subscriptions", isStep: true,
		text: "The location stops without a durable subscription. Set consumer, or allow_loss: true.",
		affects: func(e previewedEndpoint) bool {
			return !e.sends && e.uses("queue") && strings.HasPrefix(e.text("queue"), "topic://") && !e.setsAny("consumer", "allow_loss")
		},
	},
	{
		since: "0.9", subject: "Updates of no row", isStep: true,
		text: "An UPDATE or INSERT ... SELECT that matches no row suspends its message, unless it skips duplicates. Set if_no_rows: ignore if no match is expected.",
		affects: func(e previewedEndpoint) bool {
			words := strings.Fields(strings.ToUpper(e.text("statement")))
			insertsFromQuery := slices.Contains(words, "INSERT") && slices.Contains(words, "WHERE")
			return e.uses("sql") && !e.sets("if_no_rows") && (slices.Contains(words, "UPDATE") || insertsFromQuery)
		},
	},
	{
		since: "0.9", subject: "Errors in a 2xx response",
		text:    `A SOAP fault, a GraphQL or JSON-RPC error, "success": false or "ok": false suspends the message. Set expect if that is no failure.`,
		affects: func(e previewedEndpoint) bool { return e.sends && e.uses("http") && !e.replies && !e.sets("soap") },
	},
	{
		since: "0.9", subject: "Outbox order", isStep: true,
		text:    "Events are delivered in order, and a suspended one holds the rest. Set ordered: false if they are independent. The location stops if a random ID decides the order; add a sequence column and use it as key.",
		affects: func(e previewedEndpoint) bool { return e.uses("sql") && e.sets("outbox") },
	},
	{
		since: "0.9", subject: "HL7 order",
		text: "The messages of a file are sent one at a time. Set record_order: ignore if they are independent.",
		affects: func(e previewedEndpoint) bool {
			return !e.sends && config.ReceiveLocation{Steps: e.steps}.OrdersParts()
		},
	},
	{
		since: "0.9", subject: "Changed records", isStep: true,
		text: "A changed record is delivered again. After the upgrade, set volatile to the fields whose changes do not count, to [] if all count, or to [$] to deliver each key once.",
		affects: func(e previewedEndpoint) bool {
			paging, _ := e.properties["paging"].(map[string]any)
			incremental := e.sets("since") || paging["delta"] != nil || paging["resume"] == true
			return e.uses("http-poll") && e.sets("records") && !incremental
		},
	},
	{
		since: "0.9", subject: "Further pages", isStep: true,
		text:    "If the server announces a next page, the location follows its link or stops. Set paging to match the API.",
		affects: func(e previewedEndpoint) bool { return e.uses("http-poll") && !e.sets("paging") },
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
