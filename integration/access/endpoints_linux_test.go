package access

import (
	"bufio"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/fairlead-io/fairlead/demo/ftpd"
	"github.com/fairlead-io/fairlead/demo/imapd"
	"github.com/fairlead-io/fairlead/demo/natsd"
	"github.com/fairlead-io/fairlead/demo/popd"
	"github.com/fairlead-io/fairlead/internal/lib/freeport"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/sdk/adaptertest"
	"github.com/fairlead-io/fairlead/sdk/protocol"
)

type tree = map[string]any

// password is accepted by the partners, and valid refers to it.
const password, valid = "correct-horse", "${secret:valid}"

// partners are the loopback servers that the endpoints connect to.
type partners struct {
	dir                         string
	ftp, imap, pop3, smtp, nats string
	// tokens is the URL of a token server that refuses, and repeats the request.
	tokens string
	// closed is a reserved port without a listener, and secret is another one whose address is the
	// value of ${secret:address}.
	closed, secret string
	// listen and listenTLS are reserved ports for HTTP listeners.
	listen, listenTLS string
}

func startPartners(t *testing.T) *partners {
	t.Helper()
	port, release, err := freeport.Take(4)
	check(t, err)
	t.Cleanup(release)
	dir := t.TempDir()
	ftp, err := ftpd.Start(ftpd.Config{Root: dir, User: "app", Password: password})
	check(t, err)
	t.Cleanup(func() { _ = ftp.Stop() })
	imap, err := imapd.Start(imapd.Config{User: "app", Password: password})
	check(t, err)
	t.Cleanup(imap.Down)
	pop3, err := popd.Start(popd.Config{User: "app", Password: password})
	check(t, err)
	t.Cleanup(func() { _ = pop3.Stop() })
	nats, err := natsd.Start(natsd.Config{Dir: t.TempDir()})
	check(t, err)
	t.Cleanup(nats.Stop)
	tokens := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = r.ParseForm()
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusBadRequest)
		_ = json.NewEncoder(w).Encode(tree{"error": "invalid_client", "error_description": r.Form.Encode()})
	}))
	t.Cleanup(tokens.Close)
	return &partners{
		dir: dir, ftp: ftp.Addr(), imap: imap.Addr(), pop3: pop3.Addr(), nats: nats.Addr(), smtp: startEchoingSMTP(t), tokens: tokens.URL,
		closed: fmt.Sprintf("127.0.0.1:%d", port), secret: fmt.Sprintf("127.0.0.1:%d", port+1),
		listen: fmt.Sprintf("127.0.0.1:%d", port+2), listenTLS: fmt.Sprintf("127.0.0.1:%d", port+3),
	}
}

// startEchoingSMTP starts a mail server that refuses every command after the greeting, and repeats it.
func startEchoingSMTP(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	var sessions sync.WaitGroup
	t.Cleanup(func() { l.Close(); sessions.Wait() }) // the node has stopped by then
	sessions.Go(func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			sessions.Go(func() {
				defer conn.Close()
				fmt.Fprint(conn, "220 ready\r\n")
				for lines := bufio.NewScanner(conn); lines.Scan(); {
					if strings.HasPrefix(lines.Text(), "EHLO") {
						fmt.Fprint(conn, "250-hello\r\n250 AUTH LOGIN XOAUTH2\r\n")
					} else {
						fmt.Fprintf(conn, "550 refused: %s\r\n", lines.Text())
					}
				}
			})
		}
	})
	return l.Addr().String()
}

// base returns a valid endpoint of an adapter. name makes its source distinct.
func (p *partners) base(t *testing.T, adapter, name string, receive bool) tree {
	t.Helper()
	switch adapter {
	case "file":
		check(t, os.Mkdir(filepath.Join(p.dir, name), 0o700))
		return tree{"directory": filepath.Join(p.dir, name)}
	case "ftp":
		check(t, os.Mkdir(filepath.Join(p.dir, name), 0o700))
		return tree{"address": p.ftp, "tls": "none", "user": "app", "password": valid, "directory": name}
	case "http":
		if receive {
			return tree{"listen": p.listen, "path": "/" + name, "auth": "bearer", "callers": []any{tree{"name": "app", "token": valid}}}
		}
		return tree{"url": "http://" + p.closed + "/" + name}
	case "as2":
		partner := tree{"id": "ACME", "certificates": valid}
		if receive {
			return tree{"listen": adaptertest.FreeAddress(t), "path": "/" + name, "id": "OURS", "identity": valid, "partners": []any{partner}}
		}
		return tree{"url": "http://" + p.closed + "/" + name, "id": "OURS", "identity": valid, "partner": partner}
	case "http-poll":
		return tree{"url": "http://" + p.closed + "/" + name}
	case "s3":
		return tree{"url": "https://" + p.closed, "bucket": "edi", "access_key_id": "app", "secret_access_key": valid, "directory": name}
	case "azureblob":
		return tree{"url": "https://" + p.closed, "container": "edi", "sas_token": "sig=" + valid, "directory": name}
	case "imap":
		return tree{"address": p.imap, "tls": "none", "user": "app", "password": valid, "mailbox": name}
	case "pop3":
		return tree{"address": p.pop3, "tls": "none", "user": name, "password": valid}
	case "smtp":
		return tree{"address": p.smtp, "tls": "none", "hello_name": "localhost", "from": "a@example.com", "to": "b@example.com"}
	case "sftp":
		return tree{"address": p.closed, "user": "app", "password": valid, "host_keys": []any{"SHA256:" + strings.Repeat("A", 43)}, "directory": name}
	case "smb":
		return tree{"address": p.closed, "share": "edi", "user": "app", "password": valid, "directory": name}
	case "sql":
		e := tree{"driver": "postgres", "address": p.closed, "database": name, "user": "app", "password": valid}
		if receive {
			maps.Copy(e, tree{"query": "SELECT id FROM orders", "key": []any{"id"}, "after": "DELETE FROM orders WHERE id = :id"})
		} else {
			e["statement"] = "DELETE FROM orders"
		}
		return e
	case "mllp":
		if !receive {
			return tree{"address": p.closed}
		}
		port, release, err := freeport.Take(1)
		check(t, err)
		t.Cleanup(release)
		return tree{"listen": fmt.Sprintf("127.0.0.1:%d", port), "allow": []any{"127.0.0.1"}}
	case "queue":
		if receive {
			return tree{"broker": "nats://" + p.nats, "stream": name, "consumer": name}
		}
		return tree{"broker": "nats://" + p.nats, "stream": name, "subject": name}
	}
	t.Fatalf("adapter %s has no endpoint here: add one with a loopback address", adapter)
	return nil
}

// plant puts a reference into a property, and adds the properties without which it is invalid or
// unused. A nil value removes one. Properties that name a host get loopback addresses only.
func (p *partners) plant(e tree, adapter, name, property, reference string, isAddress bool) {
	isAS2Port := adapter == "as2" && e["url"] != nil
	if (strings.HasPrefix(adapter, "http") || isAS2Port) && p.plantHTTP(e, name, property, reference) {
		return
	}
	if (adapter == "s3" || adapter == "azureblob") && p.plantObjects(e, property, reference) {
		return
	}
	with := tree{property: reference}
	oauth := tree{"user": "app", "password": nil, "token_url": p.tokens, "client_id": "app", "client_secret": valid}
	switch property {
	case "broker":
		with[property] = "nats://${secret:address}"
	case "proxy":
		with[property] = "socks5://${secret:address}"
	case "active_address":
		with[property] = "${secret:address}"
	case "token_url":
		maps.Copy(e, oauth)
		with[property] = "http://" + p.closed + "/token?key=" + reference
	case "client_id", "client_secret", "scope":
		maps.Copy(e, oauth)
	case "directory":
		if adapter == "file" {
			with[property] = e[property].(string) + "/" + reference
		}
	default:
		if isAddress {
			with[property] = "${secret:address}"
		}
	}
	maps.Copy(e, companions(p, adapter, property))
	maps.Copy(e, with)
	if adapter == "queue" && slices.Contains(kafkaProperties, property) {
		maps.Copy(e, tree{"broker": "kafkas://" + p.closed, "topic": name, "stream": nil, "subject": nil, "user": nil, "tls": nil})
	}
	if adapter == "pop3" && e["user"] == "app" {
		e["user"] = name // each location needs its own maildrop
	}
	maps.DeleteFunc(e, func(_ string, v any) bool { return v == nil })
}

// plantHTTP adds what a property of the http adapter needs. It reports whether it has also planted
// the reference.
func (p *partners) plantHTTP(e tree, name, property, reference string) (planted bool) {
	switch property {
	case "url":
		e[property] = "http://" + p.closed + "/?key=" + reference
		return true
	case "path":
		e[property] = "/" + name + "/" + reference
		return true
	case "tls", "client_ca", "client_ca_file":
		if e["listen"] == nil { // a client's tls is only a word
			break
		}
		e["listen"], e["tls"] = p.listenTLS, tree{"certificate": valid, "key": valid}
	case "signature":
		if e["listen"] != nil {
			e["auth"], e["callers"] = "hmac", []any{tree{"name": "app", "secret": reference}}
		}
	case "verify_token":
		e["challenge"] = "meta"
	case "records", "key", "paging":
		e["records"], e["key"] = "items", []any{"id"}
	case "since":
		e["url"] = "http://" + p.closed + "/" + name + "?since={{since}}"
		e["records"], e["key"] = "items", []any{"id"}
	case "soap_action":
		e["soap"] = "1.1"
	case "user", "password":
		maps.Copy(e, tree{"auth": "basic", "user": "app", "password": valid})
	case "token", "token_file", "token_command":
		e["auth"], e[property] = "bearer", reference
		return true
	case "token_url", "client_id", "client_secret", "scope":
		e["auth"] = "oauth2"
		maps.Copy(e, tree{"token_url": p.tokens, "client_id": "app", "client_secret": valid, property: reference})
		if property == "token_url" {
			e[property] = "http://" + p.closed + "/token?key=" + reference
		}
		return true
	case "ca_file", "server_name", "tls_pins", "client_certificate", "client_key":
		e["url"] = "https://" + p.closed + "/" + name
		if strings.HasPrefix(property, "client_") {
			e["client_certificate"], e["client_key"] = valid, valid
		}
		e[property] = reference
		return true
	}
	return false
}

// plantObjects is plantHTTP for object storage. It never sets platform_identity, which would contact
// a metadata service.
func (p *partners) plantObjects(e tree, property, reference string) (planted bool) {
	switch property {
	case "role_arn", "external_id", "sts_url":
		e["role_arn"], e["sts_url"] = "arn:aws:iam::1:role/edi", p.tokens
	case "token_url", "client_id", "client_secret", "scope":
		maps.Copy(e, tree{"token_url": p.tokens, "client_id": "app", "client_secret": valid})
		delete(e, "sas_token")
	case "token_file", "token_command", "account_key":
		delete(e, "sas_token")
	case "client_certificate", "client_key":
		e["client_certificate"], e["client_key"] = valid, valid
	case "sas_token":
		reference = "sig=" + reference
	case "kms_key_id":
		e["encryption"] = "aws:kms"
	case "url":
	default:
		return false
	}
	if strings.HasSuffix(property, "url") {
		reference = "https://" + p.closed + "/" + reference
	}
	e[property] = reference
	return true
}

// kafkaProperties are the properties of the queue adapter that only Kafka supports.
var kafkaProperties = []string{"client_id", "client_secret", "scope", "token_url", "token_file", "token_command"}

// sqlMode returns the properties that select the mode in which a property of the sql adapter is used.
func sqlMode(property string) tree {
	switch property {
	case "cursor", "consumer":
		return tree{"key": nil, "after": nil, "cursor": []any{"id"}, "consumer": "app", "commit_delay": "1m"}
	case "outbox":
		return tree{"query": nil, "key": nil, "after": nil}
	case "procedure", "key":
		return tree{"query": nil, "after": nil, "procedure": "SELECT * FROM take_orders()"}
	}
	return nil
}

func companions(p *partners, adapter, property string) tree {
	if adapter == "as2" && strings.HasPrefix(property, "client_") && property != "client_auth" {
		return tree{"tls": tree{"certificate": valid, "key": valid}, "client_certificate": valid, "client_key": valid}
	}
	switch property {
	case "proxy_user", "proxy_password":
		return tree{"proxy": "socks5://" + p.closed, "proxy_user": "app", "proxy_password": valid}
	case "client_certificate", "client_key":
		return tree{"tls": "required", "client_certificate": valid, "client_key": valid}
	}
	if adapter == "sql" {
		return sqlMode(property)
	}
	if adapter == "mllp" {
		server := tree{"certificate": valid, "key": valid}
		return map[string]tree{"certificate": server, "key": server, "client_ca": server, "client_ca_file": server}[property]
	}
	switch property {
	case "token_file", "token_command":
		return tree{"user": "app", "password": nil}
	case "user", "password":
		if adapter == "queue" || adapter == "smtp" {
			return tree{"user": "app", "password": valid}
		}
	}
	return nil
}

// stringProperty is a place in an endpoint that can hold a reference.
type stringProperty struct {
	// path has the property's name, and for an object the name of its field.
	path                   []string
	list, address, command bool
}

// stringProperties walks a schema.
func stringProperties(schema tree, path ...string) (all []stringProperty) {
	items, _ := schema["items"].(tree)
	if schema["type"] == "string" || items["type"] == "string" {
		return []stringProperty{{path, items != nil, schema[protocol.ReachKeyword] == true, schema[protocol.CommandKeyword] == true}}
	}
	properties, _ := schema["properties"].(tree)
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		if sub, ok := properties[name].(tree); ok {
			all = append(all, stringProperties(sub, append(slices.Clone(path), name)...)...)
		}
	}
	return all
}

// plantedEndpoints returns one endpoint for each string property of a side of an adapter, by name.
// The properties that hold commands come separately, because a node refuses them.
func (p *partners) plantedEndpoints(t *testing.T, adapter string, side *api.AdapterSide, receive bool, secret string) (endpoints, commands tree) {
	t.Helper()
	endpoints, commands = tree{}, tree{}
	if side == nil {
		return endpoints, commands
	}
	var schema tree
	check(t, json.Unmarshal(side.Schema, &schema))
	for _, property := range stringProperties(schema) {
		name := strings.ReplaceAll(fmt.Sprintf("%s-%s-%s-%s", adapter, map[bool]string{true: "in", false: "out"}[receive], strings.Join(property.path, "-"), secret), "_", "-")
		e, key := p.base(t, adapter, name, receive), property.path[0]
		p.plant(e, adapter, name, key, "${secret:"+secret+"}", property.address)
		if property.list {
			e[key] = []any{e[key]}
		}
		for _, field := range slices.Backward(property.path[1:]) {
			e[key] = tree{field: e[key]}
		}
		if planted, ok := e[key].(tree); ok {
			fields := requiredFields(property.path, receive)
			maps.Copy(fields, planted)
			e[key] = fields
		}
		entry := tree{"host": "main", "adapter": adapter, "endpoint": e}
		if property.command {
			e[key] = []any{"get-token", "${secret:" + secret + "}"}
			commands[name] = entry
		} else {
			endpoints[name] = entry
		}
	}
	return endpoints, commands
}

// requiredFields returns the fields that an object needs besides the one at path.
func requiredFields(path []string, receive bool) tree {
	switch key := path[0]; {
	case key == "tls":
		return tree{"certificate": valid, "key": valid}
	case key == "partner":
		return tree{"id": "ACME", "certificates": valid}
	case key == "form" && !receive:
		return tree{"file": "upload"}
	case key == "signature" && !receive:
		return tree{"scheme": "hmac", "header": "X-Signature", "secret": valid}
	case key == "since":
		return tree{"field": "updated", "start": "2026-01-01T00:00:00Z"}
	case key == "paging" && path[1] == "delta_parameter":
		return tree{"by": "cursor", "parameter": "after", "next": "cursor", "delta": "sync"}
	case key == "paging" && path[1] == "from_record":
		return tree{"by": "cursor", "parameter": "after"}
	case key == "paging" && path[1] == "unique":
		return tree{"by": "cursor", "parameter": "after", "from_record": "id"}
	case key == "paging":
		return tree{"by": "cursor", "parameter": "after", "next": "cursor"}
	}
	return tree{}
}
