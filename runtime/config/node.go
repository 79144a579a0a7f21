package config

import (
	"sync"

	"github.com/fairlead-io/fairlead/sdk"
)

// Node is a node file: what one `fairlead run` needs to know about itself and its
// peers. All values are set and checked; paths are absolute.
//
// A relative path in the file is relative to the file's own directory; in the
// environment, in a flag or in an override it is relative to the working
// directory.
type Node struct {
	Node    NodeSection    `json:"node" jsonschema_description:"This node."`
	Listen  ListenSection  `json:"listen" jsonschema_description:"Addresses of this node."`
	Cluster ClusterSection `json:"cluster" jsonschema_description:"The cluster that this node belongs to."`
	TLS     TLSSection     `json:"tls" jsonschema_description:"Mutual TLS between the nodes. Needed as soon as listen.gossip or listen.cluster is not a loopback address."`
	Secrets SecretsSection `json:"secrets,omitzero" jsonschema_description:"How this node keeps and finds secrets."`
	SignIn  SignInSection  `json:"sign_in,omitzero" jsonschema_description:"Who signs in elsewhere, by OpenID Connect, and what they may do: the same on every node. Tokens and certificates (fairlead token) need none of this."`
	Notify  NotifySection  `json:"notify,omitzero" jsonschema_description:"Who is told what needs attention, and when that is over: the same on every node, one of which tells. By mail, by HTTP, or both."`
	// QueueServer only has an effect if it is enabled.
	QueueServer QueueServerSection `json:"queue_server,omitzero" jsonschema_description:"A server that keeps queues on this node's disk and on other nodes', for endpoints with broker: \"embedded:\"."`
	Deploy      string             `json:"deploy,omitempty" jsonschema_description:"Deployment file to deploy at start and whenever it changes: for one node and for development. Default: none."`
	Log         LogSection         `json:"log" jsonschema_description:"The node's own log, on standard error."`

	// Warnings are findings that do not keep the file from being used.
	Warnings Findings `json:"-"`
}

// NodeSection describes the node itself.
type NodeSection struct {
	Name        string            `json:"name,omitempty" jsonschema_description:"Name of the node, unique in the cluster, kept for life: small letters, digits and dashes. Default: the host name up to its first dot."`
	Role        string            `json:"role" jsonschema:"enum=member,enum=witness,default=member" jsonschema_description:"member may own hosts; witness only votes, as the third of two."`
	DataDir     string            `json:"data_dir" jsonschema:"minLength=1,default=/var/lib/fairlead" jsonschema_description:"Directory of this node alone: ledger, spool and lock. Local disk, not a network share."`
	AdapterDirs []string          `json:"adapter_dirs" jsonschema:"default=/usr/lib/fairlead/adapters" jsonschema_description:"Directories with the fairlead-adapter-NAME binaries, the first match wins. If this key is not set, the adapters directory next to the fairlead binary is searched as well."`
	TakeRebuilt bool              `json:"take_rebuilt,omitempty" jsonschema_description:"Take adapter binaries that change while the node runs: their hosts finish what is under way and start anew. For machines where adapters are written; elsewhere a binary is trusted as it was at the node's start. Default: false."`
	Labels      map[string]string `json:"labels,omitempty" jsonschema_description:"Free labels, shown by fairlead node list."`
}

// ListenSection holds the addresses of the node.
type ListenSection struct {
	Gossip  string `json:"gossip" jsonschema:"default=127.0.0.1:7946" jsonschema_description:"host:port for membership, tcp and udp. Peers use it, so it is an address of this machine."`
	Cluster string `json:"cluster" jsonschema:"default=127.0.0.1:7947" jsonschema_description:"host:port for the ledger, leases and delivery between nodes. Peers use it, so it is an address of this machine."`
	HTTP    string `json:"http" jsonschema:"default=127.0.0.1:7948" jsonschema_description:"host:port for API, dashboard and metrics."`
	// HTTPAccess is HTTPToken or empty.
	HTTPAccess string `json:"http_access,omitempty" jsonschema:"enum=open,enum=token" jsonschema_description:"token: listen.http answers nobody without a token (fairlead token make). open: everybody who reaches it may read, and users of this machine may do everything. Default: open."`
	HTTPTLS    bool   `json:"http_tls,omitempty" jsonschema_description:"Serve listen.http as https, with the certificate of the tls section. Needed for tokens from other machines. Default: false."`
	Socket     string `json:"socket" jsonschema:"minLength=1,default=/run/fairlead/fairlead.sock" jsonschema_description:"Unix socket for the client commands; its path has at most 107 bytes."`
}

// HTTPToken is the value of listen.http_access that has listen.http answer only with a token.
const HTTPToken = "token"

// ClusterSection says what cluster the node belongs to.
type ClusterSection struct {
	Name            string   `json:"name" jsonschema:"default=fairlead" jsonschema_description:"Name of the cluster; nodes of another name are refused."`
	BootstrapExpect int      `json:"bootstrap_expect" jsonschema:"minimum=0,maximum=15,default=1" jsonschema_description:"How many nodes found the cluster, the same number on each. 1: this node alone is one. 0: it is added to one, and never makes one."`
	Join            []string `json:"join,omitempty" jsonschema_description:"Gossip addresses (host:port) of nodes to look for; this node's own may stand among them."`
	Profile         string   `json:"profile" jsonschema:"enum=local,enum=lan,enum=wan,default=lan" jsonschema_description:"Times of gossip, ledger and leases of a new cluster: local for nodes on one machine, lan for one site, wan for several sites. Later the command fairlead cluster set changes them for all nodes, and this has no effect."`
	Standalone      bool     `json:"standalone,omitempty" jsonschema_description:"Close the gossip and cluster ports of a single node, also to users of this machine. Has no effect with a tls section. Packages set it. Default: false."`
	// GossipKey is the raw key, of 16, 24 or 32 bytes, or empty.
	GossipKey sdk.Secret `json:"gossip_key,omitempty" jsonschema_description:"Key that encrypts gossip: 16, 24 or 32 bytes, raw or in base64, best as ${file:/path} or ${env:NAME}. The same on every node. Default: none, gossip is readable."`
}

// TLSSection names the files of mutual TLS; empty names mean no TLS.
type TLSSection struct {
	CA       string `json:"ca,omitempty" jsonschema_description:"PEM file with the certificates that peers must be signed by."`
	Cert     string `json:"cert,omitempty" jsonschema_description:"PEM file with this node's certificate and its chain."`
	Key      string `json:"key,omitempty" jsonschema_description:"PEM file with this node's private key."`
	Insecure bool   `json:"insecure" jsonschema:"default=false" jsonschema_description:"Do without TLS on addresses that are not loopback: anybody on the network can then command the cluster. For closed test networks."`
}

// Enabled reports whether there are certificates.
func (t TLSSection) Enabled() bool { return t.CA != "" }

// SecretsSection says how the node keeps its identity, which opens the cluster's secrets, and
// where else it may look for secrets.
type SecretsSection struct {
	// Passphrase has its references resolved.
	Passphrase sdk.Secret `json:"passphrase,omitempty" jsonschema_description:"Encrypts the node's identity in data_dir, without which the cluster's secrets cannot be opened: ${file:/path}, ${env:NAME} or ${command:NAME}. Default: none, the file is readable for the service's user alone."`
	CommandDir string     `json:"command_dir,omitempty" jsonschema_description:"Directory with the programs that ${command:NAME} and token_command may run, in this file and in deployments. Default: none."`
	// ConfineCommands is applied by Confine.
	ConfineCommands bool `json:"confine_commands,omitempty" jsonschema_description:"Refuse endpoints that run a program outside command_dir, such as by token_command. New node files set it. Default: false, such programs run with a warning."`
}

// SignInSection says who signs in by OpenID Connect. Without an issuer nobody does.
type SignInSection struct {
	Issuer   string `json:"issuer,omitempty" jsonschema_description:"Address of the OpenID Connect issuer, such as https://login.example/realms/staff, exactly as it calls itself. Default: nobody signs in elsewhere."`
	ClientID string `json:"client_id,omitempty" jsonschema_description:"Name under which the issuer knows Fairlead, which its tokens have to be for."`
	// ClientSecret may hold references, which are followed at each use.
	ClientSecret sdk.Secret `json:"client_secret,omitempty" jsonschema_description:"Fairlead's secret at the issuer, as ${secret:NAME}, ${file:/path}, ${env:NAME} or ${command:NAME}. Default: none, for public clients."`
	Address      string     `json:"address,omitempty" jsonschema_description:"How browsers reach the pages of this node, such as https://fairlead.example. The issuer has to allow this address with /sign-in/done behind it. Default: as the browser asks."`
	Scopes       []string   `json:"scopes,omitempty" jsonschema_description:"What the issuer is asked for besides openid. Default: profile and email."`
	Claim        string     `json:"claim,omitempty" jsonschema_description:"Claim of the issuer's tokens that says what somebody may do, a text or a list; realm_access.roles is roles in realm_access. Default: groups."`
	// Roles and Groups have the claim's values as keys.
	Roles  map[string]string `json:"roles,omitempty" jsonschema_description:"Role for each value of the claim: viewer, operator or admin. Of several values the highest role counts; who has none is refused."`
	Groups map[string]string `json:"groups,omitempty" jsonschema_description:"For values of the claim that make operators: the groups of hosts that they answer for, with spaces between them. Default: all."`
}

// NotifySection configures the messages to people about what needs attention.
type NotifySection struct {
	SMTP          string     `json:"smtp,omitempty" jsonschema_description:"Mail server as host:port, such as smtp.example:587. Default: no mail is sent."`
	SMTPTLS       string     `json:"smtp_tls,omitempty" jsonschema:"enum=starttls,enum=implicit,enum=none" jsonschema_description:"starttls: encrypted after the greeting, or not at all sent. implicit: encrypted from the beginning. none: readable on the way. Default: implicit for port 465, else starttls."`
	From          string     `json:"from,omitempty" jsonschema_description:"Sender's address."`
	To            []string   `json:"to,omitempty" jsonschema_description:"Addresses that get the mail."`
	User          string     `json:"user,omitempty" jsonschema_description:"User at the mail server. Default: nobody logs in."`
	Password      sdk.Secret `json:"password,omitempty" jsonschema_description:"The user's password, best as ${file:/path} or ${env:NAME}."`
	URL           sdk.Secret `json:"url,omitempty" jsonschema_description:"Address of an HTTP POST, such as a chat's webhook; may hold ${file:/path} or ${env:NAME}. Default: none is made."`
	Authorization sdk.Secret `json:"authorization,omitempty" jsonschema_description:"Value of the request's header Authorization, such as Bearer ${file:/path}."`
	Template      string     `json:"template,omitempty" jsonschema_description:"The request's body as a Go template over .Cluster, .Node, .Text, .Begun and .Over (lists with .Kind, .Name, .Text, .Since); json writes a value as JSON. Default: all of that as a JSON object, with text for chats."`
}

// QueueServerSection configures the node's queue server.
type QueueServerSection struct {
	Enabled bool   `json:"enabled,omitempty" jsonschema_description:"Run a queue server on this node. Default: false."`
	Listen  string `json:"listen,omitempty" jsonschema_description:"host:port for the queue servers of other nodes. Default: port 7949 at the host of listen.cluster."`
	Servers int    `json:"servers,omitempty" jsonschema:"minimum=1,maximum=15" jsonschema_description:"How many nodes run a queue server, the same number on each: 1, or 3 and more, which keep each queue three times. A server with queues cannot change from 1 or to 1. Default: cluster.bootstrap_expect; where that is 0, as after cluster init and join, as many as join."`
	// MaxBytes is 0 if it is not set; see MaxQueueBytes.
	MaxBytes int64 `json:"max_bytes,omitempty" jsonschema:"minimum=67108864" jsonschema_description:"Most bytes on this node's disk; when they are used up, send ports wait. Default: 10737418240, which is 10 GiB."`
	// ClientListen is empty if it is not set.
	ClientListen string `json:"client_listen,omitempty" jsonschema_description:"host:port for applications that use the queues with a NATS client. It uses TLS, and is open only while a token with queues exists. Default: the port after queue_server.listen, normally 7950."`
}

// DefaultQueueBytes is queue_server.max_bytes unless it is set.
const DefaultQueueBytes = 10 << 30

// LogSection configures the log.
type LogSection struct {
	Level  string `json:"level" jsonschema:"enum=debug,enum=info,enum=warn,enum=error,default=info" jsonschema_description:"Least level that is written."`
	Format string `json:"format" jsonschema:"enum=text,enum=json,default=text" jsonschema_description:"text for people, json for machines."`
}

// NodeSchema returns the JSON Schema of node files.
func NodeSchema() ([]byte, error) {
	return generate[Node]("Fairlead node file", "What one node needs to know about itself and its peers.")
}

var nodeSchema = sync.OnceValues(func() (*schema, error) {
	data, err := NodeSchema()
	if err != nil {
		return nil, err
	}
	return compileSchema(data)
})
