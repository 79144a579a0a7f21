package main

import (
	"errors"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/knadh/koanf/parsers/json"
	"github.com/knadh/koanf/parsers/toml/v2"
	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/doctor"
)

// File kinds, as printed in the output.
const (
	nodeFile       = "node"
	deploymentFile = "deployment"
)

// fileResult is the validation result for one file.
type fileResult struct {
	File     string          `json:"file"`
	Kind     string          `json:"kind"`
	OK       bool            `json:"ok"`
	Findings config.Findings `json:"findings"`
	// Live has the results of the --live checks.
	Live []endpointResult `json:"live,omitempty"`
	// Notes describe behavior that is valid but may be unexpected.
	Notes []string `json:"notes,omitempty"`
	// runsWithDev means that the file's only errors are relative paths without a base_directory.
	runsWithDev bool
}

func newValidateCommand(c *cli) *cobra.Command {
	var dirs []string
	var live liveOptions
	var over overlays
	var together bool
	cmd := &cobra.Command{
		Use:   "validate [FILE|DIR]...",
		Short: "Validate node files and deployment files",
		Long: `Validate node files and deployment files ("-" for standard input). The kind of each file is detected
from its keys. All errors are printed with file:line:column, and the exit status is then 2. The
certificates that a node file refers to are checked too. No running node is needed. Without an
argument, the command validates the application in the current directory.

Endpoints are validated by starting their adapters. The adapters are looked up in --adapters, in
./adapters, in the adapters directory beside the application, and then next to this binary. Without
--adapters, a node file's node.adapter_dirs replace that list if they contain adapters.

A warning lists anything that could not be checked.

--live also connects to each endpoint of a valid deployment, logs in, and shows which items would
be picked up and why the others would not. Run it on a machine where the host will run. Nothing is
changed at the endpoints unless you add --write-test.

References such as ${env:NAME} and ${file:/path} are resolved only with --live. For ${secret:NAME},
the command exports the secrets from a running node into its own memory. That needs the admin
role or the node's socket, and is recorded as an event.`,
		Example: `  fairlead validate node.yaml app.yaml
  fairlead validate --live --only supplier-orders node.yaml app.yaml`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := live.check(cmd); err != nil {
				return err
			}
			args, err := orCurrentDirectory(args)
			if err != nil {
				return err
			}
			v := &validator{c: c, cmd: cmd, paths: args, live: live, inputs: map[string]input{}}
			defer v.close()
			verdicts := make([]fileResult, 0, len(args))
			if together || over.given() || slices.ContainsFunc(args, isApplicationDir) {
				d, err := c.readDeployment(args, over)
				if err != nil {
					return err
				}
				v.parts, args = d, []string{d.name}
			}
			if err := v.configure(args, dirs); err != nil {
				return err
			}
			for _, path := range args {
				found, err := v.validate(path)
				if err != nil {
					return err
				}
				verdicts = append(verdicts, found)
				if c.output == "table" {
					c.printNotes(found)
				}
			}
			if err := c.print(verdicts, func(p *page) { renderFileResults(p, verdicts) }); err != nil {
				return err
			}
			if wrong := countErrors(verdicts); wrong > 0 {
				return &findingsError{wrong}
			}
			return nil
		},
	}
	cmd.Flags().StringSliceVar(&dirs, "adapters", nil, adapterSearchHelp)
	cmd.Flags().BoolVar(&together, "together", false, "merge the files into one deployment, as deploy does; implied by a directory, --values and --set")
	over.flags(cmd)
	over.applicationFlag(cmd)
	cmd.Flags().BoolVar(&live.on, "live", false, "connect to the endpoints and list their items")
	cmd.Flags().StringSliceVar(&live.only, "only", nil, "with --live, check only these locations and ports")
	cmd.Flags().IntVar(&live.items, "items", 10, "with --live, number of example names to show in each list")
	cmd.Flags().DurationVar(&live.timeout, "endpoint-timeout", 30*time.Second, "with --live, timeout for each endpoint")
	cmd.Flags().BoolVar(&live.write, "write-test", false, "with --live, write and delete a small temporary file at each send port and object storage location")
	return cmd
}

// validator validates files against the adapters in dirs.
type validator struct {
	c     *cli
	cmd   *cobra.Command
	dirs  []string
	paths []string // the command's arguments
	live  liveOptions
	parts *deploymentSource // if not nil, validated instead of the files
	// installed is nil until the first deployment is validated.
	installed *installedAdapters
	// inputs caches the files by path, because standard input can be read only once.
	inputs map[string]input
	// resolver resolves the references in endpoints for --live.
	resolver config.Resolver
	// commandDir has the programs that steps may run; empty without a node file.
	commandDir string
}

// input is a file that has been read.
type input struct {
	name string
	data []byte
}

// configure selects the adapter directories and the node that secrets come from. Both default to
// the node file of --config, or else to the first valid node file in paths.
func (v *validator) configure(paths, dirs []string) error {
	v.dirs, v.resolver.Secret = v.c.adapterSearchPath(dirs, v.paths), v.c.clusterSecrets(v.cmd.Context())
	node, err := v.findNodeFile(paths)
	if node == nil {
		return err
	}
	v.commandDir = node.Secrets.CommandDir
	if own := existingAdapterDirs(node); len(dirs) == 0 && len(own) > 0 {
		v.dirs = own
	}
	// Even if the socket is missing: any fallback could supply another cluster's secrets.
	if f := &v.c.flags; f.Address == "" && f.contextName == "" {
		f.Address = "unix:" + node.Listen.Socket
	}
	return nil
}

// existingAdapterDirs returns the node's adapter directories that have adapters here. The node file
// may be for another machine.
func existingAdapterDirs(node *config.Node) []string {
	return slices.DeleteFunc(slices.Clone(node.Node.AdapterDirs), func(dir string) bool { return !hasAdapters([]string{dir}) })
}

// findNodeFile returns nil if there is no valid node file.
func (v *validator) findNodeFile(paths []string) (*config.Node, error) {
	if v.c.flags.nodeFile != "" {
		return v.c.loadNodeFile()
	}
	for _, path := range paths {
		name, data, err := v.read(path)
		if err != nil {
			return nil, err
		}
		if kindOf(name, data) != nodeFile {
			continue
		}
		if node, err := config.ParseNode(name, data, config.Offline(), config.WithAdapterDirs(v.c.adapterDirs(nil))); err == nil {
			return node, nil
		}
	}
	return nil, nil
}

// close stops the adapter processes.
func (v *validator) close() {
	if v.installed != nil {
		v.installed.close()
	}
}

func (v *validator) validate(path string) (fileResult, error) {
	name, data, err := v.read(path)
	if err != nil {
		return fileResult{}, err
	}
	found := fileResult{File: name, Kind: kindOf(name, data)}
	if found.Kind == nodeFile {
		var n *config.Node
		if n, err = config.ParseNode(name, data, config.Offline(), config.WithCertificates(doctor.CertificateProblem)); err == nil {
			found.Findings = n.Warnings
		}
	} else {
		facts := v.adapterFacts()
		facts.Remedies = map[string]string{}
		for adapter := range config.PinsIn(name, data) {
			facts.Remedies["adapter "+adapter] = "name its directory with --adapters, or check against the cluster's binaries with `fairlead deploy --dry-run`"
		}
		if facts.Files = config.FilesBeside(name); v.parts != nil {
			facts.Files = v.parts.files()
		}
		facts.RefuseUnusedRoutes = v.parts == nil || !v.parts.merged.BypassesRoutes()
		var d *config.Deployment
		v.c.startProgress(v.cmd.Context(), progressLabel(v.cmd), nil)
		d, err = config.ParseDeployment(name, data, facts)
		v.c.stopProgress()
		v.c.noteSearchPath(err, v.dirs)
		if err == nil {
			found.Findings = d.Warnings
			found.Notes = v.recordNotes(d)
			if v.live.on {
				found.Live = v.examine(d)
			}
		}
		found.runsWithDev = lacksOnlyBaseDirectory(name, data, facts, err)
	}
	if err != nil && !errors.As(err, &found.Findings) {
		return fileResult{}, err
	}
	if found.Findings == nil {
		found.Findings = config.Findings{}
	}
	if v.parts != nil && v.parts.merged != nil {
		found.Findings = v.parts.merged.Place(found.Findings)
	}
	found.OK = !found.Findings.Failed() && !slices.ContainsFunc(found.Live, endpointResult.failed)
	return found, nil
}

func (v *validator) read(path string) (name string, data []byte, err error) {
	if v.parts != nil {
		return v.parts.name, v.parts.source, nil
	}
	in, ok := v.inputs[path]
	if !ok {
		if in.name, in.data, err = v.c.readInput(path, api.MaxDeployment); err != nil {
			return "", nil, err
		}
		v.inputs[path] = in
	}
	return in.name, in.data, nil
}

// adapterFacts returns facts that load the adapters. They are empty if there is no adapter directory.
func (v *validator) adapterFacts() config.Facts {
	if v.installed == nil {
		v.installed = v.c.findAdapters(v.cmd, v.dirs)
	}
	if len(v.dirs) == 0 {
		return config.Facts{}
	}
	return config.Facts{Load: v.installed.Load, Failures: v.installed.failures}
}

// lacksOnlyBaseDirectory reports whether a deployment that failed with err is valid once it has a
// base_directory, which dev supplies.
func lacksOnlyBaseDirectory(name string, data []byte, facts config.Facts, err error) bool {
	findings, failed := errors.AsType[config.Findings](err)
	if !failed || slices.Contains(firstKeys(name, data), "base_directory") {
		return false
	}
	for _, f := range findings {
		if f.Severity == config.Error && !strings.Contains(f.Path, ".endpoint.") {
			return false // saves validating the file twice
		}
	}
	dir, err := filepath.Abs(filepath.Dir(name))
	if err != nil {
		return false
	}
	merged, err := config.Merge([]config.Part{{Name: name, Data: data}}, []string{"base_directory=" + strconv.Quote(dir)})
	if err != nil {
		return false
	}
	_, err = config.ParseDeployment(merged.Name, merged.Data, facts)
	return err == nil
}

var (
	nodeKeys       = []string{"node", "listen", "cluster", "tls", "secrets", "log", "deploy"}
	deploymentKeys = []string{"application", "hosts", "receive_locations", "send_ports", "routes"}
	// firstWords finds likely top-level keys in a file that cannot be parsed: words at the start
	// of a line for YAML and TOML, and the first key for JSON.
	firstWords = regexp.MustCompile(`(?m)^\[?([a-z_]+)|\A\s*\{\s*"?([a-z_]+)`)
)

// kindOf detects a file's kind from its top-level keys. An unrecognized file is validated as a
// deployment, so that the findings explain the problem.
func kindOf(name string, data []byte) string {
	seen := map[string]bool{}
	for _, key := range firstKeys(name, data) {
		seen[key] = true
	}
	count := func(keys []string) (n int) {
		for _, key := range keys {
			if seen[key] {
				n++
			}
		}
		return n
	}
	if count(nodeKeys) > count(deploymentKeys) {
		return nodeFile
	}
	return deploymentFile
}

func firstKeys(name string, data []byte) []string {
	var top map[string]any
	var keys []string
	var err error
	switch strings.ToLower(filepath.Ext(name)) {
	case ".toml":
		top, err = toml.Parser().Unmarshal(data)
	case ".json":
		top, err = json.Parser().Unmarshal(data)
	default:
		// Decode into a node tree, because decoding a very large map can take a minute.
		var doc yaml.Node
		if err = yaml.Unmarshal(data, &doc); err == nil && len(doc.Content) > 0 && doc.Content[0].Kind == yaml.MappingNode {
			for i := 0; i < len(doc.Content[0].Content); i += 2 {
				keys = append(keys, doc.Content[0].Content[i].Value)
			}
		}
	}
	for key := range top {
		keys = append(keys, key)
	}
	if err != nil {
		for _, m := range firstWords.FindAllSubmatch(data, -1) {
			keys = append(keys, string(m[1])+string(m[2]))
		}
	}
	return keys
}

func renderFileResults(p *page, verdicts []fileResult) {
	for _, v := range verdicts {
		for _, f := range v.Findings {
			s := warn
			if f.Severity == config.Error {
				s = bad
			}
			p.linef(s, "%s", f)
		}
		if v.OK {
			p.linef(good, "%s: ok (%s)", v.File, v.Kind)
		}
		if v.runsWithDev {
			p.linef(warn, "%s: runs as it is with `fairlead dev`; for a cluster, add base_directory with the directory on the nodes that holds its relative paths", v.File)
		}
		renderLive(p, v.Live)
	}
}

func countErrors(verdicts []fileResult) int {
	n := 0
	for _, v := range verdicts {
		n += v.Findings.Errors()
		for _, e := range v.Live {
			if e.failed() {
				n++
			}
		}
	}
	return n
}
