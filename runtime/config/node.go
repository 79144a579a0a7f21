package config

import (
	"sync"

	"github.com/fairlead-io/fairlead/sdk"
)

// Node is a validated node file, the configuration of one `fairlead run` process. All defaults
// are set, and paths are absolute.
//
// A relative path in the file is relative to the file's own directory; in the
// environment, in a flag or in an override it is relative to the working
// directory.
type Node struct {
	Node    NodeSection    `json:"node" jsonschema_description:"Identity and directories of this node."`
	Listen  ListenSection  `json:"listen" jsonschema_description:"Addresses that this node listens on."`
	Cluster ClusterSection `json:"cluster" jsonschema_description:"The cluster that this node belongs to."`
	TLS     TLSSection     `json:"tls" jsonschema_description:"Mutual TLS between nodes. Required unless cluster.secret is set, or listen.gossip and listen.cluster are loopback addresses."`
	Secrets SecretsSection `json:"secrets,omitzero" jsonschema_description:"How this node protects and resolves secrets."`
	SignIn  SignInSection  `json:"sign_in,omitzero" jsonschema_description:"Single sign-on with OpenID Connect. Set it for all nodes with fairlead cluster set. Tokens and client certificates work without it."`
	Notify  NotifySection  `json:"notify,omitzero" jsonschema_description:"Where to send a notification when an alert starts or ends: email, a webhook, or both. Set it for all nodes with fairlead cluster set; one node sends."`
	Console ConsoleSection `json:"console,omitzero" jsonschema_description:"The web console. Set it for all nodes with fairlead cluster set."`
	// QueueServer only has an effect if it is enabled.
	QueueServer QueueServerSection `json:"queue_server,omitzero" jsonschema_description:"The embedded queue server, which stores replicated queues for endpoints with broker: \"embedded:\"."`
	History     HistorySection     `json:"history,omitzero" jsonschema_description:"Retention of the message history. Set it for all nodes with fairlead cluster set."`
	Journal     JournalSection     `json:"journal,omitzero" jsonschema_description:"Retention of the journal, which has receipts and events. Set it for all nodes with fairlead cluster set."`
	Masking     MaskingSection     `json:"masking,omitzero" jsonschema_description:"Credentials to hide. Set it for all nodes with fairlead cluster set."`
	Tracing     TracingSection     `json:"tracing,omitzero" jsonschema_description:"Export of OpenTelemetry spans for the messages that this node delivers."`
	Deploy      string             `json:"deploy,omitempty" jsonschema_description:"Deployment file or application directory to deploy at startup and whenever it changes. Intended for single nodes and development. Default: none."`
	Log         LogSection         `json:"log" jsonschema_description:"The node's log, written to standard error."`

	// Warnings are findings that do not prevent the node from starting.
	Warnings Findings `json:"-"`
}

// NodeSection describes the node itself.
type NodeSection struct {
	Name        string            `json:"name,omitempty" jsonschema_description:"Permanent name of the node, unique in the cluster: lowercase letters, digits and dashes. Default: the name in the data directory, or at the first start the host name up to its first dot."`
	Role        string            `json:"role" jsonschema:"enum=member,enum=witness,default=member" jsonschema_description:"A member can own hosts. A witness only votes, which gives two members a quorum."`
	DataDir     string            `json:"data_dir" jsonschema:"minLength=1,default=/var/lib/fairlead" jsonschema_description:"Directory for this node's ledger, spool and lock. Use a local disk, and do not share it with another node. NFS works with a warning, and SMB is refused."`
	AdapterDirs []string          `json:"adapter_dirs" jsonschema:"default=/usr/lib/fairlead/adapters" jsonschema_description:"Directories to search for fairlead-adapter-NAME binaries; the first match is used. If this key is not set, the adapters directory next to the fairlead binary is searched as well."`
	AdapterPush bool              `json:"adapter_push,omitempty" jsonschema_description:"Accept binaries from fairlead adapter push. This lets the cluster's admins run their own code on the node. Default: false."`
	TakeRebuilt bool              `json:"take_rebuilt,omitempty" jsonschema_description:"Accept adapter binaries that change while the node runs, and restart their hosts after items in flight finish. Intended for adapter development; otherwise a changed binary runs only after a restart, or when a deployment pins it. Default: false."`
	Labels      map[string]string `json:"labels,omitempty" jsonschema_description:"Arbitrary labels, shown by fairlead node list."`
}

// ListenSection holds the addresses of the node.
type ListenSection struct {
	Gossip    string `json:"gossip" jsonschema:"default=127.0.0.1:7946" jsonschema_description:"host:port for membership gossip, TCP and UDP. Other nodes must be able to reach this address, or this port at listen.advertise."`
	Cluster   string `json:"cluster" jsonschema:"default=127.0.0.1:7947" jsonschema_description:"host:port for the ledger, leases and delivery between nodes. Other nodes must be able to reach this address, or this port at listen.advertise."`
	Advertise string `json:"advertise,omitempty" jsonschema_description:"IP address or DNS name, without a port, at which other nodes reach the gossip, cluster and queue server ports. Set it behind NAT or to listen on 0.0.0.0. Default: the host of each listener or, for 0.0.0.0, the local address that routes to cluster.founders."`
	HTTP      string `json:"http" jsonschema:"default=127.0.0.1:7948" jsonschema_description:"host:port for the API, web console and metrics."`
	// HTTPAccess is HTTPToken, HTTPOpen, or empty if the cluster settings decide.
	HTTPAccess string `json:"http_access,omitempty" jsonschema:"enum=open,enum=token" jsonschema_description:"With token, listen.http requires a token (see fairlead token create). With open, any client that can connect has read access, and local users have full access. Default: token."`
	HTTPTLS    bool   `json:"http_tls,omitempty" jsonschema_description:"Serve listen.http over HTTPS, with http_cert or else the certificate in the tls section. A node without either creates a self-signed one. Required to use tokens from other machines. Default: false."`
	HTTPCert   string `json:"http_cert,omitempty" jsonschema_description:"PEM file with a certificate chain for listen.http alone, such as one from your company's CA. Requires http_tls and http_key. Reloaded when it changes. Default: the node's certificate."`
	HTTPKey    string `json:"http_key,omitempty" jsonschema_description:"PEM file with the private key of http_cert."`
	Socket     string `json:"socket" jsonschema:"minLength=1,default=/run/fairlead/fairlead.sock" jsonschema_description:"Unix socket for local client commands. The path is limited to 107 bytes."`
}

// Values of listen.http_access.
const (
	HTTPToken = "token"
	HTTPOpen  = "open"
)

// ClusterSection identifies the node's cluster.
type ClusterSection struct {
	Name            string   `json:"name" jsonschema:"default=fairlead" jsonschema_description:"Name of the cluster. Nodes with a different cluster name are rejected."`
	BootstrapExpect int      `json:"bootstrap_expect" jsonschema:"minimum=0,maximum=15,default=1" jsonschema_description:"Number of nodes that bootstrap the cluster; set the same value on each. With 1, this node forms a cluster alone. With 0, it only joins an existing cluster."`
	Join            []string `json:"join,omitempty" jsonschema_description:"Gossip addresses (host:port) of nodes to contact. The list may include this node. Once a node has joined, it also contacts the members that are not listed."`
	Profile         string   `json:"profile" jsonschema:"enum=local,enum=lan,enum=wan,enum=fast,default=lan" jsonschema_description:"Timeouts of a new cluster's gossip, ledger and leases: local for one machine, lan for one site, wan for several sites, fast for quicker failover on dedicated machines. To change them later, use fairlead cluster set."`
	Standalone      bool     `json:"standalone,omitempty" jsonschema_description:"Let no other node connect, not even one that the same user runs on this machine. Has no effect with a tls section. Packages set it. Default: false."`
	// GossipKey is the raw key, of 16, 24 or 32 bytes, or empty.
	GossipKey sdk.Secret `json:"gossip_key,omitempty" jsonschema_description:"Gossip encryption key of 16, 24 or 32 bytes, raw or base64, the same on every node. Use ${file:/path} or ${env:NAME}. Without a tls section, it also protects the cluster port. Required if listen.gossip is not a loopback address. Default: a key that the nodes of one user on one machine share."`
	// Secret has its references resolved. With it, the tls section names the built-in CA's files.
	Secret   sdk.Secret `json:"secret,omitempty" jsonschema_description:"Shared secret of at least 32 random characters with which empty nodes create or join the cluster automatically. Use ${file:/path} or ${env:NAME}. Requires founders, and replaces bootstrap_expect, gossip_key and the tls section. Default: none."`
	Founders []string   `json:"founders,omitempty" jsonschema_description:"Cluster addresses (host:port of listen.cluster) of all nodes, the same on each. An empty node joins through any of them. A new cluster is created only if all of them confirm that they have none. Requires secret."`
}

// TLSSection names the files of mutual TLS.
type TLSSection struct {
	CA       string `json:"ca,omitempty" jsonschema_description:"PEM file with the CA certificates that sign the nodes' certificates."`
	Cert     string `json:"cert,omitempty" jsonschema_description:"PEM file with this node's certificate chain."`
	Key      string `json:"key,omitempty" jsonschema_description:"PEM file with this node's private key."`
	Insecure bool   `json:"insecure" jsonschema:"default=false" jsonschema_description:"Allow a cluster port without TLS, and gossip without a key. Anyone who can reach these ports can then control the cluster, so use this only on isolated test networks."`
}

// Enabled reports whether there are certificates.
func (t TLSSection) Enabled() bool { return t.CA != "" }

// SecretsSection configures how the node protects its identity, which decrypts the cluster's
// secrets, and which commands may supply secrets.
type SecretsSection struct {
	// Passphrase has its references resolved.
	Passphrase sdk.Secret `json:"passphrase,omitempty" jsonschema_description:"Passphrase that encrypts the node's identity file in data_dir, which is needed to decrypt the cluster's secrets. Use ${file:/path}, ${env:NAME} or ${command:NAME}. Default: only file permissions protect the identity."`
	CommandDir string     `json:"command_dir,omitempty" jsonschema_description:"Directory with the programs that ${command:NAME} and token_command may run, in this file and in deployments. Default: none."`
	// ConfineCommands is applied by Confine.
	ConfineCommands bool `json:"confine_commands" jsonschema:"default=true" jsonschema_description:"Reject endpoints that run a program outside command_dir, for example with token_command. If false, anyone who may deploy can run any program as the node's user."`
}

// SignInSection configures OpenID Connect. It is disabled if Issuer is empty.
type SignInSection struct {
	Issuer   string `json:"issuer,omitempty" jsonschema_description:"URL of the OpenID Connect issuer, exactly as it appears in its tokens, such as https://login.example/realms/staff. Default: single sign-on is off."`
	ClientID string `json:"client_id,omitempty" jsonschema_description:"Fairlead's client ID at the issuer. Tokens must have it as their audience."`
	// ClientSecret may contain references, which are resolved at each use.
	ClientSecret  sdk.Secret `json:"client_secret,omitempty" jsonschema_description:"Fairlead's client secret, as ${secret:NAME}, ${file:/path}, ${env:NAME} or ${command:NAME}. Default: none, for a public client."`
	Address       string     `json:"address,omitempty" jsonschema_description:"External URL of this node's web console, such as https://fairlead.example. Register this URL plus /sign-in/done as a redirect URI at the issuer. Default: the URL that the browser requested."`
	Scopes        []string   `json:"scopes,omitempty" jsonschema_description:"Scopes to request in addition to openid. Default: profile and email."`
	Claim         string     `json:"claim,omitempty" jsonschema_description:"Token claim that determines a user's role; its value is a string or a list. Use dots for nested claims, as in realm_access.roles. Default: groups."`
	CAFile        string     `json:"ca_file,omitempty" jsonschema_description:"Path to a PEM file with CA certificates to trust in addition to the system's."`
	Proxy         string     `json:"proxy,omitempty" jsonschema_description:"Proxy for requests to the issuer: socks5://host:port or http://host:port. Default: HTTPS_PROXY."`
	ProxyUser     string     `json:"proxy_user,omitempty" jsonschema_description:"User name for the proxy."`
	ProxyPassword sdk.Secret `json:"proxy_password,omitempty" jsonschema_description:"Password for proxy_user. Use a reference such as ${secret:NAME}."`
	// Roles and Groups have the claim's values as keys.
	Roles  map[string]string `json:"roles,omitempty" jsonschema_description:"Maps claim values to roles: viewer, operator or admin. A user gets the highest matching role, and is rejected if neither a role nor an entry of applications matches."`
	Groups map[string]string `json:"groups,omitempty" jsonschema_description:"Maps claim values with the operator role to the host groups they may manage, separated by spaces. Default: all groups."`
	// Applications is separate from Roles, so a version that ignores it grants less.
	Applications map[string]string `json:"applications,omitempty" jsonschema_description:"Maps claim values to rights in applications, separated by spaces, such as billing:deploy hr:view. The rights are view, operate and deploy. They add to the user's role, if any."`
}

// ConsoleSection configures the web console.
type ConsoleSection struct {
	ReadOnly bool `json:"read_only,omitempty" jsonschema_description:"Prevent editing, deploying and rolling back in the web console, for teams that deploy from version control. Operator commands and fairlead deploy still work. Default: false."`
}

// NotifySection configures alert notifications.
type NotifySection struct {
	SMTP          string     `json:"smtp,omitempty" jsonschema_description:"Mail server as host:port, such as smtp.example:587. Default: no email is sent."`
	SMTPTLS       string     `json:"smtp_tls,omitempty" jsonschema:"enum=starttls,enum=implicit,enum=none" jsonschema_description:"With starttls, the connection must be upgraded to TLS after the greeting. With implicit, it uses TLS from the start. With none, it is not encrypted. Default: implicit for port 465, otherwise starttls."`
	From          string     `json:"from,omitempty" jsonschema_description:"Sender address."`
	To            []string   `json:"to,omitempty" jsonschema_description:"Recipient addresses."`
	User          string     `json:"user,omitempty" jsonschema_description:"User name for the mail server. Default: no authentication."`
	Password      sdk.Secret `json:"password,omitempty" jsonschema_description:"Password for the mail server. Use ${file:/path} or ${env:NAME}."`
	URL           sdk.Secret `json:"url,omitempty" jsonschema_description:"Webhook URL that receives an HTTP POST. May contain ${file:/path} or ${env:NAME}. Default: no webhook."`
	Authorization sdk.Secret `json:"authorization,omitempty" jsonschema_description:"Value of the webhook's Authorization header, such as Bearer ${file:/path}."`
	TLS           string     `json:"tls,omitempty" jsonschema:"enum=auto,enum=none" jsonschema_description:"With none, credentials may be sent to an http:// url on another machine. Default: auto."`
	Template      string     `json:"template,omitempty" jsonschema_description:"Go template for the webhook's body. It can use .Cluster, .Node, .Subject, .Text, .Brief, .Authorization, and the lists .Begun and .Over. With .Alert, each alert gets its own request. The function json encodes a value. Default: a JSON object with all fields, including text for chat services."`

	CAFile             string            `json:"ca_file,omitempty" jsonschema_description:"Path to a PEM file with CA certificates to trust in addition to the system's."`
	ServerName         string            `json:"server_name,omitempty" jsonschema_description:"Host name to verify in the server's certificate. Default: the host in smtp or url."`
	InsecureSkipVerify bool              `json:"insecure_skip_verify,omitempty" jsonschema_description:"Skip verification of the server's certificate. For testing only. Default: false."`
	TLSPins            []string          `json:"tls_pins,omitempty" jsonschema_description:"SHA-256 fingerprints of the accepted server certificates."`
	ClientCertificate  string            `json:"client_certificate,omitempty" jsonschema_description:"Client certificate and its chain in PEM format. Use a reference such as ${file:/path}, which is read for each notification."`
	ClientKey          sdk.Secret        `json:"client_key,omitempty" jsonschema_description:"Private key for client_certificate in PEM format. Use a reference such as ${file:/path}."`
	Proxy              string            `json:"proxy,omitempty" jsonschema_description:"Proxy for email and the webhook: socks5://host:port or http://host:port (CONNECT). Without it, the webhook follows HTTPS_PROXY and HTTP_PROXY."`
	ProxyUser          string            `json:"proxy_user,omitempty" jsonschema_description:"User name for the proxy."`
	ProxyPassword      sdk.Secret        `json:"proxy_password,omitempty" jsonschema_description:"Password for proxy_user. Use a reference such as ${file:/path}."`
	TokenURL           string            `json:"token_url,omitempty" jsonschema_description:"OAuth 2.0 token endpoint for the client credentials grant. The token is for the mail server if user is set without password, and otherwise for the webhook."`
	ClientID           string            `json:"client_id,omitempty" jsonschema_description:"OAuth 2.0 client ID."`
	ClientSecret       sdk.Secret        `json:"client_secret,omitempty" jsonschema_description:"OAuth 2.0 client secret. Use a reference such as ${file:/path}."`
	ClientAuth         string            `json:"client_auth,omitempty" jsonschema:"enum=basic,enum=body" jsonschema_description:"How client_id and client_secret are sent: basic (in the Authorization header) or body (as form fields). Default: body."`
	Scope              string            `json:"scope,omitempty" jsonschema_description:"Space-separated OAuth 2.0 scopes to request."`
	TokenParameters    map[string]string `json:"token_parameters,omitempty" jsonschema_description:"Additional form fields of the token request, such as audience."`
}

// QueueServerSection configures the node's queue server.
type QueueServerSection struct {
	Enabled bool   `json:"enabled,omitempty" jsonschema_description:"Run a queue server on this node. Default: false."`
	Listen  string `json:"listen,omitempty" jsonschema_description:"host:port for connections from other nodes' queue servers. Default: port 7949 on the host of listen.cluster."`
	Servers int    `json:"servers,omitempty" jsonschema:"minimum=1,maximum=15" jsonschema_description:"Number of nodes that run a queue server, the same on each node: 1, or at least 3 to replicate each queue. Once queues exist, it cannot change from or to 1. The default is cluster.bootstrap_expect; if that is 0, as after cluster init and join, it follows the number of servers that join."`
	// MaxBytes is 0 if it is not set; see MaxQueueBytes.
	MaxBytes int64 `json:"max_bytes,omitempty" jsonschema:"minimum=67108864" jsonschema_description:"Maximum disk space for queues on this node, in bytes. When it is full, send ports wait. Default: 10 GiB."`
	// ClientListen is empty if it is not set.
	ClientListen string `json:"client_listen,omitempty" jsonschema_description:"host:port for applications that use the queues with a NATS client. It uses TLS, and is open only while a token with queues exists. Default: the port after queue_server.listen, normally 7950."`
}

// DefaultQueueBytes is queue_server.max_bytes unless it is set.
const DefaultQueueBytes = 10 << 30

// HistorySection configures the retention of the message history. Zero selects the default.
type HistorySection struct {
	MaxAge        sdk.Duration `json:"max_age,omitempty" jsonschema_description:"How long the history of a message is kept, such as 30d. Default: 90d. The upgrade guide has an exception for old clusters."`
	ContentMaxAge sdk.Duration `json:"content_max_age,omitempty" jsonschema_description:"How long the stored content of a message is kept, such as 3d. Content never outlasts max_age. Default: max_age."`
	MaxBytes      int64        `json:"max_bytes,omitempty" jsonschema:"minimum=1048576,maximum=68719476736" jsonschema_description:"Maximum disk space for the history of each node, in bytes or with a unit, such as 2GiB. When it is full, the oldest entries are deleted. Stored content uses at most half. A node also stores replicas of up to three other nodes' histories, each with the same limit. Default: 256 MiB."`
}

// JournalSection configures the retention of the journal. Zero selects the default.
type JournalSection struct {
	MaxAge   sdk.Duration `json:"max_age,omitempty" jsonschema_description:"How long receipts and events are kept; at least 1d. A witness keeps at most 7d. Default: 400d."`
	MaxBytes int64        `json:"max_bytes,omitempty" jsonschema:"minimum=16777216,maximum=68719476736" jsonschema_description:"Maximum disk space for the journal on each node, in bytes or with a unit, such as 8GiB. When it is full, the oldest entries are deleted. Default: 2 GiB."`
}

// MaskingSection extends the built-in definition of a credential.
type MaskingSection struct {
	Names []string `json:"names,omitempty" jsonschema_description:"Additional headers, query parameters and message properties whose values are not recorded, logged or shown, such as X-Partner-Pin or custom.iban. Case is ignored. Queue ports and responses omit an HTTP caller's headers and parameters with these names."`
}

// LogSection configures the log.
type LogSection struct {
	Level  string `json:"level" jsonschema:"enum=debug,enum=info,enum=warn,enum=error,default=info" jsonschema_description:"Minimum level to log."`
	Format string `json:"format" jsonschema:"enum=text,enum=json,default=text" jsonschema_description:"Log format."`
}

// NodeSchema returns the JSON Schema of node files.
func NodeSchema() ([]byte, error) {
	return generate[Node]("Fairlead node file", "A node file configures one node and how it finds its peers.")
}

var nodeSchema = sync.OnceValues(func() (*schema, error) {
	data, err := NodeSchema()
	if err != nil {
		return nil, err
	}
	return compileSchema(data)
})
