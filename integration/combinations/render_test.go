//go:build linux

package combinations

import (
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/integration/servers"
)

const (
	mainHost = "main"
	user     = "tester"
	password = "dummy-password"
)

// Symbolic values of a scenario. Windows and schedules are relative to the start of the run.
const (
	openWindow   = "$open"
	closedWindow = "$closed"
	distantCron  = "$distant" // inside closedWindow, so it never fires during a run
	fileChecksum = "$sha256"  // of the file adapter
)

func symbols(now time.Time, checksum string) map[string]string {
	hour := func(offset int) int { return (now.UTC().Hour() + offset) % 24 }
	return map[string]string{
		openWindow:   fmt.Sprintf("%02d:00-%02d:00", hour(20), hour(4)),
		closedWindow: fmt.Sprintf("%02d:00-%02d:00", hour(10), hour(14)),
		distantCron:  fmt.Sprintf("0 %d * * *", hour(12)),
		fileChecksum: checksum,
	}
}

// adapterOf returns the adapter for a place, which is the start of its name, as in ftp-out2.
// For an external broker it returns nats, and for an embedded queue, queue.
func adapterOf(place string) string {
	adapter, _, _ := strings.Cut(place, "-")
	return adapter
}

// isSender reports whether a place is the client of a listener, as in http-in2.
func isSender(place string) bool {
	return hasListener(adapterOf(place)) && strings.Contains(place, "-in")
}

// nameOf returns the name under which an endpoint is deployed.
func nameOf(d tree, section, id string) string {
	if name := text(d, section, id, "as"); name != "" {
		return name
	}
	return id
}

// render expands the abbreviations of a scenario's deployment:
//
//   - `at: PLACE` stands for the adapter and for the properties that address returns.
//   - `as: NAME` renames an endpoint. References and events keep using its ID.
//   - Symbolic values are replaced.
//   - Hosts need no definition, and intervals default to short ones.
func render(d tree, address func(place string) tree, symbols map[string]string) tree {
	out := clone(d)
	for _, section := range []string{locations, ports} {
		named := tree{}
		for id := range get[tree](out, section) {
			e := get[tree](out, section, id)
			place := text(e, "at")
			named[nameOf(d, section, id)] = e
			delete(e, "at")
			delete(e, "as")
			e["adapter"] = adapterOf(place)
			setDefaults(e, address(place))
			if e["adapter"] == "nats" {
				e["adapter"] = "queue"
			} else if e["adapter"] == polledAPI {
				e["adapter"] = "http-poll"
			} else if isFolder(adapterOf(place)) {
				renderSection(e, sectionOf(place))
			}
			setDefault(e, "host", mainHost)
			host := hosts + "." + text(e, "host")
			setDefault(out, host+".clustered", true)
			setDefault(out, host+".restart.max", 100)
			setDefault(out, host+".drain_timeout", "5s")
			if section == locations {
				locationDefaults(e)
			} else {
				portDefaults(e, place)
			}
			resolveNames(d, e)
		}
		out[section] = named
	}
	for _, route := range get[[]any](out, "routes") {
		resolveNames(d, route.(tree))
	}
	return substitute(out, symbols).(tree)
}

func locationDefaults(l tree) {
	switch l["adapter"] {
	case "queue":
		setDefault(l, "endpoint.retry_delay", "200ms")
		return
	case "http", "mllp", fragileBroker:
		return
	case fragile:
	case "http-poll":
		setDefaults(l, tree{"records": "data", "key": list("id")})
	case "sql":
		setDefaults(l, tableLocation)
	case "imap", "pop3":
		setDefault(l, "endpoint.split", "attachments")
	default:
		setDefault(l, "endpoint.stable_for", "0s")
	}
	if text(l, "schedule", "cron") == "" {
		setDefault(l, "schedule.every", "100ms")
	}
}

func portDefaults(p tree, place string) {
	setDefault(p, "retry.interval", "100ms")
	if p["adapter"] == "sql" {
		setDefaults(p, tablePort)
		setDefault(p, "endpoint.statement", insertStatement(sectionOf(place)))
	}
}

// setDefaults sets the properties that an endpoint lacks.
func setDefaults(e, properties tree) {
	for key, value := range properties {
		setDefault(e, "endpoint."+key, value)
	}
}

func setDefault(t tree, path string, value any) {
	if get[any](t, strings.Split(path, ".")...) == nil {
		set(t, path, value)
	}
}

// resolveNames replaces the IDs that an endpoint or a route refers to by deployed names.
func resolveNames(d, e tree) {
	for i, id := range texts(e, "to") {
		get[[]any](e, "to")[i] = nameOf(d, ports, id)
	}
	for path, section := range map[string]string{"backup": ports, "failed_to": ports, "reply_from": ports, "claim_check.port": ports, "claims": locations} {
		if id := text(e, strings.Split(path, ".")...); id != "" {
			set(e, path, nameOf(d, section, id))
		}
	}
}

func substitute(v any, symbols map[string]string) any {
	switch x := v.(type) {
	case tree:
		for key := range x {
			x[key] = substitute(x[key], symbols)
		}
	case []any:
		for i := range x {
			x[i] = substitute(x[i], symbols)
		}
	case string:
		if value, ok := symbols[x]; ok {
			return value
		}
	}
	return v
}

// addressOf returns the properties that lead to a place, given its directory and its server.
func addressOf(place, dir, server string) tree {
	switch adapterOf(place) {
	case "file", fragile, fragileBroker:
		return tree{"directory": dir}
	case "ftp":
		return tree{"address": server, "user": user, "password": password, "directory": "/" + dataDir}
	case "sftp":
		return tree{"address": server, "user": user, "password": sftpPassword, "insecure_ignore_host_key": true, "directory": dataDir}
	case "s3", "azureblob":
		account := &servers.Server{Info: map[string]string{"user": user, "password": password, "key": base64.StdEncoding.EncodeToString([]byte(password))}}
		return (&servers.ObjectStore{Server: account, Adapter: adapterOf(place)}).Properties(server, dir)
	case "nats":
		return tree{"broker": "nats://" + server, "stream": streamName, "subject": subjectPrefix + sectionOf(place)}
	case "imap", "pop3":
		return tree{"address": server, "user": user, "password": password}
	case "sql":
		return tree{"driver": "sqlite", "database": dir + "/" + databaseFile, "options": tree{"synchronous": "off"}}
	case "http":
		if isSender(place) {
			return tree{"listen": server, "path": requestPath, "auth": "none", "error_details": true}
		}
		return tree{"url": "http://" + server + requestPath}
	case polledAPI:
		return tree{"url": "http://" + server + requestPath}
	case "mllp":
		if isSender(place) {
			return tree{"listen": server, "auth": "none"}
		}
		return tree{"address": server, "tls": "none"}
	case "smtp":
		return tree{"address": server, "from": "fairlead@example.org", "to": "consumer@example.org"}
	}
	return tree{"broker": "embedded:", "queue": place}
}
