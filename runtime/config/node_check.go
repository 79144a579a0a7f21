package config

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/control/nodename"
	"github.com/fairlead-io/fairlead/sdk"
)

// maxSocketPath is the maximum length of a Unix socket path on Linux.
const maxSocketPath = 107

// nodeCheck applies the rules that the schema cannot express, and fills in derived values.
type nodeCheck struct {
	*document
	node    *Node
	options nodeOptions
}

func (c *nodeCheck) run() {
	c.noReferences()
	c.paths()
	c.names()
	c.advertise()
	c.addresses()
	c.founders()
	c.cluster()
	c.passphrase()
	c.notify()
	c.signIn()
	c.security()
	c.queueServer()
	c.retention()
	c.tracing()
}

// followed lists the keys in which references are resolved.
var followed = []keyPath{
	{"cluster", "gossip_key"}, {"cluster", "secret"}, {"secrets", "passphrase"}, {"notify", "password"}, {"notify", "url"}, {"notify", "authorization"}, {"sign_in", "client_secret"}, {"tracing", "headers"},
	{"notify", "client_certificate"}, {"notify", "client_key"}, {"notify", "client_secret"}, {"notify", "proxy_password"}, {"sign_in", "proxy_password"},
}

// noReferences rejects references in all other keys.
func (c *nodeCheck) noReferences() {
	for section, v := range c.value {
		keys, _ := v.(map[string]any)
		if keys == nil {
			keys = map[string]any{"": v}
		}
		for key, item := range keys {
			p := keyPath{section, key}
			if key == "" {
				p = p[:1]
			}
			if slices.ContainsFunc(followed, func(f keyPath) bool { return slices.Equal(f, p) }) {
				continue
			}
			c.refuseReferences(item, p, "use a literal value, or an environment variable such as FAIRLEAD_NODE__DATA_DIR", "references are only allowed in cluster.gossip_key, cluster.secret, secrets.passphrase, sign_in.client_secret, sign_in.proxy_password, tracing.headers, notify.client_certificate, notify.client_key, notify.client_secret, notify.proxy_password, notify.password, notify.url and notify.authorization")
		}
	}
}

func (c *nodeCheck) names() {
	n := &c.node.Node
	if stored := nodename.Stored(n.DataDir); validName.MatchString(stored) {
		n.Name = cmp.Or(n.Name, stored)
		if n.Name != stored && !c.options.offline { // an offline check may be of another machine's file
			c.warnf(keyPath{"node", "name"}, "remove node.name or set it to "+stored+"; a new node needs an empty data directory",
				"is %s, but %s belongs to node %s", quoted(n.Name), n.DataDir, stored)
		}
	}
	if n.Name == "" && !c.isSuspect(keyPath{"node", "name"}) {
		name, err := c.options.hostname()
		if err != nil {
			c.errorf(keyPath{"node", "name"}, "set node.name", "is missing, and the host name cannot be read: %v", err)
			return
		}
		n.Name, _, _ = strings.Cut(strings.ToLower(name), ".")
		if !validName.MatchString(n.Name) {
			c.errorf(keyPath{"node", "name"}, "set node.name; "+nameRemedy(n.Name), "is missing, and the host name %s is not a valid node name", quoted(name))
			return
		}
	}
	c.name(keyPath{"node", "name"}, n.Name)
	c.name(keyPath{"cluster", "name"}, c.node.Cluster.Name)
}

func (c *nodeCheck) name(p keyPath, name string) {
	if !validName.MatchString(name) && !c.isSuspect(p) {
		c.errorf(p, nameRemedy(name), "%s is not a valid name", quoted(name))
	}
}

// paths makes the paths absolute.
func (c *nodeCheck) paths() {
	n := c.node
	c.absolute(keyPath{"node", "data_dir"}, &n.Node.DataDir)
	for i := range n.Node.AdapterDirs {
		c.absolute(keyPath{"node", "adapter_dirs", strconv.Itoa(i)}, &n.Node.AdapterDirs[i])
	}
	c.absolute(keyPath{"listen", "socket"}, &n.Listen.Socket)
	c.absolute(keyPath{"listen", "http_cert"}, &n.Listen.HTTPCert)
	c.absolute(keyPath{"listen", "http_key"}, &n.Listen.HTTPKey)
	c.absolute(keyPath{"tls", "ca"}, &n.TLS.CA)
	c.absolute(keyPath{"tls", "cert"}, &n.TLS.Cert)
	c.absolute(keyPath{"tls", "key"}, &n.TLS.Key)
	c.absolute(keyPath{"secrets", "command_dir"}, &n.Secrets.CommandDir)
	c.absolute(keyPath{"deploy"}, &n.Deploy)
	if size := len(n.Listen.Socket); size > maxSocketPath {
		c.errorf(keyPath{"listen", "socket"}, "choose a shorter path, such as /run/fairlead/fairlead.sock", "the path is %d bytes long, but a socket path is limited to %d: %s", size, maxSocketPath, quoted(n.Listen.Socket))
	}
	if n.Node.DataDir == filepath.VolumeName(n.Node.DataDir)+string(filepath.Separator) {
		c.errorf(keyPath{"node", "data_dir"}, "use a dedicated directory, such as /var/lib/fairlead", "is the root directory")
	}
}

func (c *nodeCheck) absolute(p keyPath, path *string) {
	if *path == "" {
		if slices.Equal(p[:1], keyPath{"node"}) {
			c.errorf(p, "specify a path", "is empty")
		}
		return
	}
	if filepath.IsAbs(*path) {
		*path = filepath.Clean(*path)
		return
	}
	base := ""
	if _, outside := c.origin(p); !outside && c.file != "" {
		base = filepath.Dir(c.file)
	}
	abs, err := filepath.Abs(filepath.Join(base, *path))
	if err != nil {
		c.errorf(p, "use an absolute path", "cannot be made absolute: %v", err)
		return
	}
	*path = abs
}

func (c *nodeCheck) addresses() {
	l := c.node.Listen
	used := map[string]string{}
	for _, a := range []struct {
		key, address string
		peers        bool
	}{{"gossip", l.Gossip, true}, {"cluster", l.Cluster, true}, {"http", l.HTTP, false}} {
		p := keyPath{"listen", a.key}
		_, port, ok := c.address(p, a.address)
		if !ok {
			c.suspect(p)
			continue
		}
		if unreachable := wildcard(a.address) && !c.node.advertises(); a.peers && unreachable {
			c.errorf(p, "use an address of this machine that the other nodes can reach, such as 10.0.0.11:"+port+", or set listen.advertise", "%s is a wildcard address, which cannot be advertised to other nodes", quoted(a.address))
			c.suspect(p)
			continue
		}
		if first, ok := used[a.address]; ok && port != "0" {
			c.errorf(p, "choose another port", "%s is already used by listen.%s", quoted(a.address), first)
		}
		used[a.address] = a.key
	}
	if loopback(l.Cluster) && !loopback(l.Gossip) && !c.isSuspect(keyPath{"listen", "cluster"}) && !c.isSuspect(keyPath{"listen", "gossip"}) {
		c.errorf(keyPath{"listen", "cluster"}, "use an address of this machine that the other nodes can reach", "%s is a loopback address while listen.gossip (%s) is not: other nodes would discover this node but could not connect to it", quoted(l.Cluster), l.Gossip)
	}
	c.join()
}

func (c *nodeCheck) join() {
	gossip := c.node.Listen.Gossip
	seen := map[string]bool{}
	for i, a := range c.node.Cluster.Join {
		p := keyPath{"cluster", "join", strconv.Itoa(i)}
		host, port, ok := c.address(p, a)
		switch {
		case !ok:
		case host == "" || port == "0":
			c.errorf(p, "use the host:port of a node's listen.gossip", "%s is not a reachable address", quoted(a))
		case seen[a]:
			c.errorf(p, "remove one of them", "%s is listed twice", quoted(a))
		case !loopback(a) && loopback(gossip) && !c.isSuspect(keyPath{"listen", "gossip"}):
			c.errorf(p, "set listen.gossip and listen.cluster to an address that it can reach", "%s is another machine, which cannot reach this node at its listen.gossip %s", quoted(a), gossip)
		}
		seen[a] = true
	}
}

var validHost = regexp.MustCompile(`^[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?(\.[A-Za-z0-9_]([A-Za-z0-9_-]*[A-Za-z0-9_])?)*\.?$`)

// address checks host:port and returns its parts.
func (c *nodeCheck) address(p keyPath, address string) (host, port string, ok bool) {
	defaultPort := map[string]string{"cluster": "7947", "founders": "7947", "http": "7948"}[p[1]]
	if defaultPort == "" {
		defaultPort = "7946"
	}
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		remedy := "use host:port, such as 10.0.0.11:" + defaultPort
		if ip, err := netip.ParseAddr(address); err == nil {
			remedy = "add the port: " + net.JoinHostPort(ip.String(), defaultPort)
		} else if validHost.MatchString(address) {
			remedy = "add the port: " + address + ":" + defaultPort
		}
		c.errorf(p, remedy, "%s is not host:port", quoted(address))
		return "", "", false
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || strconv.FormatUint(n, 10) != port {
		c.errorf(p, "use a port from 1 to 65535", "%s has no valid port", quoted(address))
		return "", "", false
	}
	if _, err := netip.ParseAddr(host); err != nil && host != "" && !validHost.MatchString(host) {
		c.errorf(p, "use an IP address or a host name", "%s has no valid host", quoted(address))
		return "", "", false
	}
	return host, port, true
}

func (c *nodeCheck) cluster() {
	c.bootstrap()
	c.standalone()
	c.gossipKey()
}

// bootstrap applies the rules of bootstrap_expect and join.
func (c *nodeCheck) bootstrap() {
	n := c.node.Cluster
	if c.isSuspect(keyPath{"cluster", "bootstrap_expect"}) || c.isSuspect(keyPath{"cluster", "join"}) {
		return
	}
	others := slices.ContainsFunc(n.Join, func(a string) bool { return a != c.node.Listen.Advertised(c.node.Listen.Gossip) })
	if n.BootstrapExpect == 1 && others {
		c.errorf(keyPath{"cluster", "bootstrap_expect"}, "set it to the number of initial nodes, such as 3, on each of them",
			"is 1, but cluster.join lists other nodes: each node would form a separate cluster")
	}
	if n.BootstrapExpect > 1 && len(n.Join) == 0 {
		c.errorf(keyPath{"cluster", "join"}, "list the gossip addresses of the nodes",
			"is missing, but bootstrap_expect is %d: this node cannot find the others", n.BootstrapExpect)
	}
	if n.BootstrapExpect > 1 && n.BootstrapExpect%2 == 0 {
		c.warnf(keyPath{"cluster", "bootstrap_expect"}, "add a node, which may be a witness (role: witness)",
			"a cluster of %d nodes tolerates no more failures than one of %d", n.BootstrapExpect, n.BootstrapExpect-1)
	}
}

// gossipKey resolves the reference and decodes the key.
func (c *nodeCheck) gossipKey() {
	p := keyPath{"cluster", "gossip_key"}
	raw, ok := c.secret(p, c.node.Cluster.GossipKey, false)
	if !ok {
		return
	}
	key, ok := decodeKey(raw)
	if !ok {
		c.errorf(p, "generate one with: head -c 32 /dev/urandom | base64", "is not a valid key: want 16, 24 or 32 bytes, raw or in base64, got %d characters", len(raw))
		return
	}
	c.node.Cluster.GossipKey = sdk.Secret(key)
}

func (c *nodeCheck) passphrase() {
	if text, ok := c.secret(keyPath{"secrets", "passphrase"}, c.node.Secrets.Passphrase, true); ok {
		c.node.Secrets.Passphrase = sdk.Secret(text)
	}
}

// secret returns a secret with its references resolved. It returns false if the secret is empty
// or invalid, or if references are not resolved because the check is offline.
func (c *nodeCheck) secret(p keyPath, value sdk.Secret, trim bool) (string, bool) {
	text := value.Reveal()
	if text == "" {
		return "", false
	}
	refs, err := references(text)
	if err != nil {
		c.errorf(p, err.remedy, "%s", err.problem)
		return "", false
	}
	if len(refs) == 0 {
		if _, outside := c.origin(p); !outside {
			c.warnf(p, "move it to a separate file and use ${file:/path}", "is a secret stored in plain text")
		}
	} else if c.options.offline {
		return "", false
	}
	raw, failure := Resolver{CommandDir: c.node.Secrets.CommandDir}.expand(context.Background(), text, trim)
	if failure != nil {
		c.errorf(p, "check the reference and this user's permissions", "%v", failure)
		return "", false
	}
	return raw, true
}

// httpCertificate checks that the keys of the console's own certificate are set together.
func (c *nodeCheck) httpCertificate() {
	switch l := c.node.Listen; {
	case l.HTTPCert == "" && l.HTTPKey != "":
		c.errorf(keyPath{"listen", "http_key"}, "set http_cert, or remove http_key", "requires http_cert")
	case l.HTTPCert != "" && l.HTTPKey == "":
		c.errorf(keyPath{"listen", "http_cert"}, "set http_key to the file with the certificate's private key", "requires http_key")
	case l.HTTPCert != "" && !l.HTTPTLS:
		c.errorf(keyPath{"listen", "http_cert"}, "set http_tls: true", "has no effect without http_tls")
	}
}

// security requires TLS and a gossip key on addresses other than loopback.
func (c *nodeCheck) security() {
	l := c.node.Listen
	if !c.isSuspect(keyPath{"tls"}) {
		c.tls()
	}
	c.gossipEncryption()
	c.httpCertificate()
	if !loopback(l.HTTP) && c.node.RequiresAuthentication() && !l.HTTPTLS {
		c.warnf(keyPath{"listen", "http_tls"}, "set http_tls: true", "is not set: tokens from other machines are rejected, because they would be sent in plain text")
	}
	if l.HTTPAccess == HTTPOpen && c.node.RequiresAuthentication() {
		c.warnf(keyPath{"listen", "http_access"}, "set http_access: token, or remove sign_in", "open has no effect: sign_in requires authentication")
	}
	if !loopback(l.HTTP) && !c.node.RequiresAuthentication() {
		c.warnf(keyPath{"listen", "http"}, "use 127.0.0.1, or set http_access: token", "any client that can reach %s can read the cluster's state", l.HTTP)
	}
}

func (c *nodeCheck) gossipEncryption() {
	const remedy = "set gossip_key: ${file:/etc/fairlead/gossip.key}, with the same key on every node"
	p, n := keyPath{"cluster", "gossip_key"}, c.node
	switch {
	case loopback(n.Listen.Gossip), n.Cluster.GossipKey != "", n.Cluster.Secret != "", c.isSuspect(p):
	case n.TLS.Insecure:
		c.warnf(p, remedy, "is missing: any client that can reach %s can impersonate a node", n.Listen.Gossip)
	case n.TLS.Enabled(): // otherwise the missing tls section is reported first
		c.errorf(p, remedy+"; in a running cluster, set tls.insecure: true until you can stop all nodes to add it",
			"is required, because other machines can reach %s", n.Listen.Gossip)
	}
}

func (c *nodeCheck) tls() {
	t, l := c.node.TLS, c.node.Listen
	files := map[string]string{"ca": t.CA, "cert": t.Cert, "key": t.Key}
	given := 0
	for name, path := range files {
		if path != "" || c.isSuspect(keyPath{"tls", name}) {
			given++
		}
	}
	for _, name := range sortedKeys(files) {
		if files[name] == "" && given > 0 && !c.isSuspect(keyPath{"tls", name}) {
			c.errorf(keyPath{"tls", name}, "set all of ca, cert and key, or none", "is missing")
		}
	}
	if given == len(files) && t.Enabled() && c.options.examine != nil {
		c.certificates()
	}
	if given > 0 || c.isSuspect(keyPath{"tls", "insecure"}) {
		return
	}
	for _, a := range []struct{ key, address string }{{"gossip", l.Gossip}, {"cluster", l.Cluster}} {
		p := keyPath{"listen", a.key}
		switch {
		case loopback(a.address), c.isSuspect(p):
		case !t.Insecure:
			c.errorf(p, "add tls: {ca: ..., cert: ..., key: ...}, or use a loopback address", "%s can be reached from other machines, and there is no tls section", quoted(a.address))
		case a.key == "cluster":
			c.warnf(p, "use this only on an isolated test network", "tls.insecure: any client that can reach %s can control the cluster", a.address)
		}
	}
}

// certificates reports problems that would prevent connections from other nodes. For a
// single-node cluster they are only warnings.
func (c *nodeCheck) certificates() {
	if c.node.IsEnrolling() {
		return // the node gets them when it first starts
	}
	problem, remedy, certain := c.options.examine(c.node)
	alone := c.node.Cluster.BootstrapExpect == 1
	switch {
	case problem == "":
	case certain && !alone:
		c.errorf(keyPath{"tls", "cert"}, remedy, "%s", problem)
	default:
		c.warnf(keyPath{"tls", "cert"}, remedy, "%s", problem)
	}
}

// loopback reports whether the address is reachable only from this machine. A malformed address
// has already been reported, and counts as loopback.
func loopback(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return true
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		return ip.Unmap().IsLoopback()
	}
	return strings.EqualFold(host, "localhost")
}

// retention rejects a period so short that it is probably a mistake, such as 1m for one month.
func (c *nodeCheck) retention() {
	if age := time.Duration(c.node.History.MaxAge); age != 0 && age < time.Hour {
		c.errorf(keyPath{"history", "max_age"}, "use at least 1h, or set track: none on the locations", "is too short")
	}
	if age := time.Duration(c.node.History.ContentMaxAge); age != 0 && age < time.Hour {
		c.errorf(keyPath{"history", "content_max_age"}, "use at least 1h, or remove track: content from the locations", "is too short")
	}
	if age := time.Duration(c.node.Journal.MaxAge); age != 0 && age < 24*time.Hour {
		c.errorf(keyPath{"journal", "max_age"}, "use at least 1d", "is too short")
	}
}
