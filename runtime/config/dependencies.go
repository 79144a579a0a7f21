package config

import (
	"crypto/sha256"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/internal/steps/commanddir"
	"github.com/fairlead-io/fairlead/sdk"
)

// Dependency is a condition that a node must meet to run a host. Exactly one of Mount, Port and
// Command is set.
type Dependency struct {
	Mount     string       `json:"mount,omitempty" jsonschema:"minLength=1,maxLength=1024" jsonschema_description:"Absolute path on which a file system must be mounted and responding."`
	Port      string       `json:"port,omitempty" jsonschema:"minLength=1,maxLength=260" jsonschema_description:"HOST:PORT that must accept TCP connections, such as 127.0.0.1:1414."`
	Command   []string     `json:"command,omitempty" jsonschema:"minItems=1" jsonschema_description:"Name of a program in the node's secrets.command_dir, followed by its arguments. It must exit with status 0. Its output is discarded."`
	Every     sdk.Duration `json:"every" jsonschema:"default=5s" jsonschema_description:"Interval between checks, from 100ms to 1h."`
	Timeout   sdk.Duration `json:"timeout" jsonschema:"default=5s" jsonschema_description:"How long one check may take, from 100ms to 1h."`
	Threshold int          `json:"threshold" jsonschema:"minimum=1,maximum=100,default=3" jsonschema_description:"Number of consecutive checks that must fail before the dependency fails, or pass before it recovers. A file system that is not mounted fails immediately."`
}

// Target identifies what is checked, regardless of the timing. It is not for display.
func (d Dependency) Target() string { return fmt.Sprintf("%q %q %q", d.Mount, d.Port, d.Command) }

// HostDependency is a dependency with its host.
type HostDependency struct {
	Dependency
	Host string
	// Name is unique within the host, such as "mount /mnt/edi". It omits a command's arguments.
	Name string
	// ID is the key of the results in the ledger. It depends only on the host and the target.
	ID string
}

// DependenciesOf returns the dependencies of a host.
func (d *Deployment) DependenciesOf(host string) (all []HostDependency) {
	seen := map[string]int{}
	for _, dep := range d.Hosts[host].DependsOn {
		name := "mount " + dep.Mount
		if dep.Port != "" {
			name = "port " + dep.Port
		} else if len(dep.Command) > 0 {
			name = "command " + dep.Command[0]
		}
		if seen[name]++; seen[name] > 1 {
			name += fmt.Sprintf(" (%d)", seen[name])
		}
		sum := sha256.Sum256([]byte(dep.Target()))
		all = append(all, HostDependency{Dependency: dep, Host: host, Name: name, ID: fmt.Sprintf("%s/%x", host, sum[:8])})
	}
	return all
}

var programName = regexp.MustCompile(`^` + commanddir.NamePattern + `$`)

// dependencies validates a host's depends_on.
func (c *deploymentCheck) dependencies(p keyPath) {
	items, _ := c.lookup(p).([]any)
	seen := map[string]bool{}
	for i, item := range items {
		at := p.with(strconv.Itoa(i))
		v, ok := item.(map[string]any)
		if !ok {
			continue
		}
		c.durationInRange(at.with("every"), minPollInterval)
		c.durationInRange(at.with("timeout"), minPollInterval)
		kinds := slices.DeleteFunc([]string{"mount", "port", "command"}, func(key string) bool { return v[key] == nil })
		if len(kinds) != 1 {
			c.errorf(at, "use one list item for each dependency", "needs exactly one of mount, port and command")
			continue
		}
		at = at.with(kinds[0])
		target := fmt.Sprintf("%q", v[kinds[0]])
		if seen[target] {
			c.errorf(at, "remove one of them", "the dependency is listed twice")
		} else if !c.isSuspect(at) {
			c.dependencyTarget(at, v)
		}
		seen[target] = true
	}
}

func (c *deploymentCheck) dependencyTarget(at keyPath, v map[string]any) {
	if path, ok := v["mount"].(string); ok && localpath.SystemOf(path) == "" {
		c.errorf(at, "use the mount point, such as /mnt/edi", "%s is not an absolute path", quoted(path))
	}
	if address, ok := v["port"].(string); ok {
		host, port, _ := net.SplitHostPort(address)
		if n, err := strconv.ParseUint(port, 10, 16); host == "" || err != nil || n == 0 {
			c.errorf(at, "use an address such as 127.0.0.1:1414", "is not of the form HOST:PORT")
		}
	}
	if words, _ := v["command"].([]any); len(words) > 0 {
		if name, ok := words[0].(string); ok && !programName.MatchString(name) {
			c.errorf(at, "put the program in secrets.command_dir on the nodes, and use [NAME, ARGUMENT, ...]", "does not start with a program's name")
		}
	}
}

// durationInRange checks that a duration is between minimum and one hour.
func (c *deploymentCheck) durationInRange(p keyPath, minimum time.Duration) {
	text, _ := c.lookup(p).(string)
	if d, err := time.ParseDuration(text); err == nil && (d < minimum || d > time.Hour) && !c.isSuspect(p) {
		c.errorf(p, fmt.Sprintf("use %v to 1h", minimum), "%s is out of range", quoted(text))
	}
}

// completeDependencies sets the defaults, because withDefaults skips lists.
func (c *deploymentCheck) completeDependencies(host map[string]any) {
	items, _ := host["depends_on"].([]any)
	for _, item := range items {
		if v, ok := item.(map[string]any); ok {
			withDefaults(c.schema.raw, object(subschema(c.schema.raw, "hosts", "*", "depends_on"), "items"), v)
		}
	}
}
