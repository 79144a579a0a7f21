package main

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"text/template"

	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// nodeFileValues are what the node files of a cluster made by `cluster init` differ in.
type nodeFileValues struct {
	Cluster, Profile string
	Join             []string
	Witness          bool
	// HTTPTLS and SingleQueueServer reproduce a restored node.
	HTTPTLS, SingleQueueServer bool
	// Unconfined: the cluster may run programs outside secrets.command_dir, so its new nodes must too.
	Unconfined bool
}

// nodeFileText has every value as JSON, which YAML reads alike.
var nodeFileText = template.Must(template.New("node").Funcs(template.FuncMap{"q": quoteYAML}).Parse(
	`# A node of the cluster {{.Values.Cluster}}. configs/node-a.yaml explains every key.
node:
  name: {{q .Node}}
{{- if .Values.Witness}}
  role: witness
{{- end}}
  data_dir: {{q .DataDir}}
listen:
  gossip: {{q .Gossip}}
  cluster: {{q .ClusterPort}}
  http: {{q .HTTP}}
  http_access: token   # also for users of this machine; commands go by the socket
{{- if .Values.HTTPTLS}}
  http_tls: true
{{- end}}
  socket: {{q .Socket}}
cluster:
  name: {{q .Values.Cluster}}
  bootstrap_expect: 0  # nodes are admitted by 'fairlead cluster token', and make no other cluster
  join: [{{range $i, $a := .Values.Join}}{{if $i}}, {{end}}{{q $a}}{{end}}]
  profile: {{.Values.Profile}}
  gossip_key: {{q .GossipKey}}
{{- if not .Values.Unconfined}}
secrets:
  confine_commands: true  # endpoints run only the programs in secrets.command_dir
{{- end}}
# The node renews its certificate by itself.
tls:
  ca: {{q .Files.CA}}
  cert: {{q .Files.Node}}
  key: {{q .Files.Node}}
{{- if .Values.SingleQueueServer}}
queue_server: {enabled: true, servers: 1}
{{- end}}
`))

func quoteYAML(text string) string { return strconv.Quote(text) }

// madeNode says what was written.
type madeNode struct {
	Node string `json:"node"`
	// Config is the node file, DataDir the data directory with the credentials.
	Config  string `json:"config"`
	DataDir string `json:"data_dir"`
	Socket  string `json:"socket"`
	// Earlier is where the node file of before is now; empty: there was none.
	Earlier string `json:"earlier,omitempty"`
}

// write makes the node file and the credentials. They belong to the owner of the data directory,
// the service's user, also if root has made them.
func (p *nodePlace) write(v nodeFileValues, c authority.Credentials) (*madeNode, error) {
	files := authority.FilesIn(p.dataDir)
	address := func(i int) string { return net.JoinHostPort(p.host, strconv.Itoa(p.port+i)) }
	var text bytes.Buffer
	err := nodeFileText.Execute(&text, map[string]any{
		"Values": v, "Node": p.node, "DataDir": p.dataDir, "Socket": p.socket, "Files": files,
		"Gossip": address(0), "ClusterPort": address(1), "HTTP": net.JoinHostPort("127.0.0.1", strconv.Itoa(p.port+2)),
		"GossipKey": "${file:" + files.GossipKey() + "}",
	})
	if err != nil {
		return nil, fmt.Errorf("write the node file: %w", err)
	}
	if _, err := config.ParseNode(p.file, text.Bytes(), config.Offline()); err != nil {
		return nil, fmt.Errorf("these settings make no node: %w", err)
	}
	if err := files.Write(c); err != nil {
		return nil, fmt.Errorf("write certificates and keys: %w", err)
	}
	if err := giveToOwner(p.dataDir); err != nil {
		return nil, fmt.Errorf("give certificates and keys to the owner of %s: %w", p.dataDir, err)
	}
	made := &madeNode{Node: p.node, Config: p.file, DataDir: p.dataDir, Socket: p.socket}
	if err := os.MkdirAll(filepath.Dir(p.file), 0o755); err != nil {
		return nil, err
	}
	err = os.Rename(p.file, p.file+".old")
	if err == nil {
		made.Earlier = p.file + ".old"
	} else if !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	return made, os.WriteFile(p.file, text.Bytes(), 0o644)
}

func (m *madeNode) table(p *page) {
	if m.Earlier != "" {
		p.say(plain, "the node file of before is %s", m.Earlier)
	}
	p.say(good, "node %s is ready to start: %s, with its certificate in %s", m.Node, m.Config, m.DataDir)
	if m.Config == packaged {
		p.say(plain, "start it:           systemctl restart fairlead")
		return
	}
	p.say(plain, "start it:           fairlead run -c %s", m.Config)
}

// environment is what commands need in front of them to find the node.
func (m *madeNode) environment() string {
	if "unix:"+m.Socket == defaultAddress {
		return ""
	}
	return addressEnv + "=unix:" + m.Socket + " "
}
