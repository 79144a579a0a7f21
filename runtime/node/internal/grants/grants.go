// Package grants restricts the resources that an application's deployment may name. A grant and
// a resource both have the form KIND:VALUE.
package grants

import (
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/fairlead-io/fairlead/internal/lib/confine"
	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/runtime/secrets"
)

// The kinds of resources.
const (
	Secret    = "secret"
	Env       = "env"
	File      = "file"
	Directory = "directory"
	Command   = "command"
	Queue     = "queue"
	Server    = "server"
	Listen    = "listen"
	Address   = "address"
	Node      = "node"
	Feature   = "feature"
	Adapter   = "adapter"
)

var kinds = []string{Secret, SetSecret, Env, File, Directory, Command, Queue, Server, Listen, Address, Node, Feature, Adapter}

// Features are settings that can reach resources which the deployment does not name.
const (
	featureSQLite     = "sqlite"      // statements can attach any database file
	featureSQLOptions = "sql-options" // drivers accept files and other servers
	featureCommandEnv = "command-env" // variables can make a program load other code
	featureSource     = "source"      // selects the items of a removed location

	featureIdentity = "platform-identity" // has all of the node's rights in its cloud
)

var features = []string{featureSQLite, featureSQLOptions, featureCommandEnv, featureSource, featureIdentity}

const maxGrant = 1024

func validate(grant string) error {
	kind, value, _ := strings.Cut(grant, ":")
	problem := ""
	_, direction, hasDirection := strings.Cut(value, ":")
	switch {
	case !slices.Contains(kinds, kind) || value == "":
		problem = "use KIND:VALUE, where KIND is one of " + strings.Join(kinds, ", ")
	case len(grant) > maxGrant || strings.ContainsFunc(grant, unicode.IsControl):
		problem = fmt.Sprintf("use at most %d bytes and no control characters", maxGrant)
	case kind == SetSecret && !secrets.ValidName(value):
		problem = "name each secret in a grant of its own, without *; the secret need not exist yet"
	case value == "*" || isOpaque(value):
	case kind == Feature && !slices.Contains(features, value):
		problem = "use one of the features " + strings.Join(features, ", ")
	case kind == Queue && hasDirection && direction != "put" && direction != "get":
		problem = "use queue:NAME, queue:NAME:put or queue:NAME:get"
	case kind == Directory && (localpath.SystemOf(value) == "" || strings.Contains(value, "*")):
		problem = "use an absolute path without *; subdirectories are included"
	case kind == Server && strings.ContainsAny(strings.TrimPrefix(value, "*."), "*/"):
		problem = "use server:HOST, server:HOST:PORT or server:*.DOMAIN"
	}
	if problem != "" {
		return fmt.Errorf("invalid grant %.100q: %s", grant, problem)
	}
	return nil
}

// Set is a list of grants.
type Set []string

// Allows reports whether a grant covers a resource. A queue's value ends in :put or :get.
func (s Set) Allows(kind, value string) bool {
	if kind == Node && !slices.ContainsFunc(s, func(g string) bool { return strings.HasPrefix(g, Node+":") }) {
		return true // every application needs a node, so these grants only narrow the choice
	}
	return slices.ContainsFunc(s, func(grant string) bool {
		granted, pattern, _ := strings.Cut(grant, ":")
		return (granted == kind || granted == Directory && kind == File) && covers(granted, pattern, value)
	})
}

// spellings replaces each directory grant with all grants in s for the same directory, if there are any.
func (s Set) spellings(grants []string) (all []string) {
	for _, grant := range grants {
		same := slices.DeleteFunc(slices.Clone(s), func(g string) bool { return !sameDirectory(g, grant) })
		if len(same) == 0 {
			same = Set{grant}
		}
		all = append(all, same...)
	}
	return all
}

func sameDirectory(grantA, grantB string) bool {
	a, isDirA := strings.CutPrefix(grantA, Directory+":")
	b, isDirB := strings.CutPrefix(grantB, Directory+":")
	return isDirA && isDirB && covers(Directory, a, b) && covers(Directory, b, a)
}

// isOpaque reports whether a value may mean something else than its text suggests.
func isOpaque(value string) bool {
	return strings.Contains(value, "${") || strings.Contains(value, "{{") || strings.Contains(value, "..")
}

func covers(kind, pattern, value string) bool {
	switch {
	case pattern == "*" || pattern == value:
		return true
	case isOpaque(value) || isOpaque(pattern):
		return false
	case kind == Directory:
		return confine.Contains(pattern, value)
	case kind == Server:
		return coversServer(pattern, value)
	case kind == Queue:
		name, only, _ := strings.Cut(pattern, ":")
		queue, direction, _ := strings.Cut(value, ":")
		return coversName(name, queue) && (only == "" || only == direction)
	}
	return coversName(pattern, value)
}

func coversName(pattern, name string) bool {
	prefix, wildcard := strings.CutSuffix(pattern, "*")
	return pattern == name || wildcard && strings.HasPrefix(name, prefix)
}

// plainServer excludes text that an adapter might split differently than splitServer does.
var plainServer = regexp.MustCompile(`^([A-Za-z0-9._-]+|\[[0-9A-Fa-f:.]+\])(:[0-9]+)?$`)

func coversServer(pattern, address string) bool {
	granted, grantedPort := splitServer(pattern)
	host, port := splitServer(address)
	domain, wildcard := strings.CutPrefix(granted, "*.")
	return plainServer.MatchString(address) && (grantedPort == "" || grantedPort == port) &&
		(host == granted || wildcard && strings.HasSuffix(host, "."+domain))
}

func splitServer(address string) (host, port string) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		host = strings.Trim(address, "[]")
	}
	return strings.ToLower(host), port
}
