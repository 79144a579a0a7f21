package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"text/template"

	"github.com/fairlead-io/fairlead/internal/lib/acl"
	"github.com/fairlead-io/fairlead/internal/lib/durable"
	"github.com/fairlead-io/fairlead/runtime/authority"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// nodeFileValues are the values that vary between generated node files.
type nodeFileValues struct {
	Cluster, Profile string
	Join             []string
	Witness          bool
	// HTTPTLS and SingleQueueServer reproduce a restored node.
	HTTPTLS, SingleQueueServer bool
	// Unconfined is true if the cluster may run programs outside secrets.command_dir. New nodes
	// must match.
	Unconfined bool
}

// nodeFileText is the node file template. Values are quoted as in JSON, which is valid YAML.
var nodeFileText = template.Must(template.New("node").Funcs(template.FuncMap{"q": quoteYAML}).Parse(
	`# Node file for cluster {{.Values.Cluster}}. All keys are described in docs/reference/configuration.md.
node:
  name: {{q .Node}}
{{- if .Values.Witness}}
  role: witness
{{- end}}
  data_dir: {{q .DataDir}}
{{- if .AdapterPush}}
  adapter_push: true
{{- end}}
listen:
  gossip: {{q .Gossip}}
  cluster: {{q .ClusterPort}}
{{- if .Bind}}
  advertise: {{q .Host}}
{{- end}}
  http: {{q .HTTP}}
  http_access: token   # applies to local users too; CLI commands use the socket
{{- if .Values.HTTPTLS}}
  http_tls: true
{{- end}}
  socket: {{q .Socket}}
cluster:
  name: {{q .Values.Cluster}}
  bootstrap_expect: 0  # never form a new cluster; add nodes with 'fairlead cluster token create'
  join: [{{range $i, $a := .Values.Join}}{{if $i}}, {{end}}{{q $a}}{{end}}]
  profile: {{.Values.Profile}}
  gossip_key: {{q .GossipKey}}
secrets:
  confine_commands: {{not .Values.Unconfined}}  # if true, endpoints may run only the programs in secrets.command_dir
# The node renews its certificate automatically.
tls:
  ca: {{q .Files.CA}}
  cert: {{q .Files.Node}}
  key: {{q .Files.Node}}
{{- if .Values.SingleQueueServer}}
queue_server: {enabled: true, servers: 1}
{{- end}}
`))

func quoteYAML(text string) string { return strconv.Quote(text) }

// setupResult is the output of `cluster init` and `cluster join`.
type setupResult struct {
	Node string `json:"node"`
	// Config is the node file, DataDir the data directory with the credentials.
	Config  string `json:"config"`
	DataDir string `json:"data_dir"`
	Socket  string `json:"socket"`
	// Earlier is the path to which the previous node file was moved, if there was one.
	Earlier string `json:"earlier,omitempty"`
	// Dropped has the keys that the new node file lacks or changes, if the previous one was for the same cluster.
	Dropped []string `json:"dropped,omitempty"`
	// Changed is false if the node was already set up.
	Changed bool `json:"changed"`
}

// write creates the node file and the credentials. The credentials belong to the owner of the
// data directory, which is the service user, even if root runs the command.
func (p *nodeSetup) write(v nodeFileValues, c authority.Credentials) (*setupResult, error) {
	files := authority.FilesIn(p.dataDir)
	address := func(i int) string { return net.JoinHostPort(cmp.Or(p.bind, p.host), strconv.Itoa(p.port+i)) }
	var text bytes.Buffer
	err := nodeFileText.Execute(&text, map[string]any{
		"Values": v, "Node": p.node, "DataDir": p.dataDir, "Socket": p.socket, "Files": files, "AdapterPush": p.adapterPush,
		"Gossip": address(0), "ClusterPort": address(1), "HTTP": net.JoinHostPort("127.0.0.1", strconv.Itoa(p.port+2)),
		"GossipKey": "${file:" + files.GossipKey() + "}", "Bind": p.bind, "Host": p.host,
	})
	if err != nil {
		return nil, fmt.Errorf("write the node file: %w", err)
	}
	if _, err := config.ParseNode(p.file, text.Bytes(), config.Offline()); err != nil {
		return nil, fmt.Errorf("the generated node file is invalid: %w", err)
	}
	if err := createDataDir(p.dataDir); err != nil {
		return nil, err
	}
	made := &setupResult{Node: p.node, Config: p.file, DataDir: p.dataDir, Socket: p.socket, Changed: true}
	if p.hasFileOf(v.Cluster) {
		if made.Dropped, err = droppedKeys(p.file, text.Bytes()); err != nil {
			return nil, err
		}
	}
	if made.Earlier, err = replaceNodeFile(p.file, text.Bytes()); err != nil {
		return nil, err
	}
	// The credentials come last: until they exist, an interrupted command can start over.
	if err := files.Write(c); err != nil {
		return nil, fmt.Errorf("write certificates and keys: %w", err)
	}
	if err := giveToOwner(p.dataDir); err != nil {
		return nil, fmt.Errorf("transfer certificates and keys to the owner of %s: %w", p.dataDir, err)
	}
	return made, nil
}

// replaceNodeFile writes the file, and returns the path to which a different previous one was moved.
func replaceNodeFile(path string, text []byte) (earlier string, err error) {
	if current, _ := os.ReadFile(path); bytes.Equal(current, text) {
		return "", nil
	}
	if err := durable.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return "", err
	}
	err = os.Rename(path, path+".old")
	if err == nil {
		earlier = path + ".old"
	} else if !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	return earlier, durable.WriteFile(path, text, 0o644)
}

// createDataDir ensures that the directory exists and that other users cannot read keys in it.
func createDataDir(dir string) error {
	if err := durable.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("create the data directory: %w", err)
	}
	return errors.Join(acl.CheckOwner(dir), acl.Restrict(dir))
}

func (m *setupResult) table(p *page) {
	if m.Earlier != "" {
		p.linef(plain, "Moved the previous node file to %s", m.Earlier)
	}
	if len(m.Dropped) > 0 {
		p.linef(warn, "%s", describeDropped(m.Dropped))
	}
	p.linef(good, "Node %s is ready to start. Its node file is %s and its certificate is in %s", m.Node, m.Config, m.DataDir)
	if isPackaged(m.Config) && os.Getenv("FAIRLEAD_IMAGE") != "" {
		p.linef(plain, "Start the node's container")
		return
	}
	if isPackaged(m.Config) {
		p.linef(plain, "Start the node:  %s", restartService)
		return
	}
	p.linef(plain, "Start the node:  fairlead run -c %s", m.Config)
}

// configFlag returns the flag that commands need to find the node, or "" for the default socket.
func (m *setupResult) configFlag() string {
	if "unix:"+m.Socket == defaultAddress {
		return ""
	}
	return " -c " + m.Config
}
