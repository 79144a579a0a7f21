package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// Short names, such as erp for orders.erp, are resolved here and not by the node. The API stays
// exact, and the lookup can reveal only what the caller may list anyway.

// nameKinds lists the objects whose names have an application's prefix, by kind. A command takes
// such a name if its usage line has the kind as its first argument, as in "stop PORT".
var nameKinds = map[string]nameLister{
	"location": currentAndFormerLocations, "port": portNames, "host": hostNames, "group": groupNames, "counter": counterNames,
}

// nameFlags has the flags that take such names, with their kinds. Subcommands inherit an entry.
var nameFlags = map[string]map[string]string{
	"message":           {"location": "location", "port": "port", "to": "port"},
	"events":            {"group": "group"},
	"node pprof":        {"host": "host"},
	"application graph": {"host": "host"},
	"test route":        {"location": "location"},
}

// acceptShortNames makes cmd and its subcommands resolve short names before they run.
func (c *cli) acceptShortNames(cmd *cobra.Command, flags map[string]string) {
	if own := nameFlags[pathOf(cmd)]; own != nil {
		flags = own
	}
	for _, sub := range cmd.Commands() {
		c.acceptShortNames(sub, flags)
	}
	run := cmd.RunE
	if run == nil {
		return
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		r := &nameResolver{c: c, cmd: cmd}
		if !cmd.Flags().Changed("file") { // the names would be those in the file
			r.resolveArguments(args)
			r.resolveFlags(flags)
		}
		err := run(cmd, args)
		p, ok := errors.AsType[*api.Problem](err)
		if ok && p.Status == http.StatusForbidden && r.unresolved != nil {
			return r.unresolved // the node took the name for one in the application default
		}
		if ok && p.Status == http.StatusNotFound {
			return r.suggestNames(err)
		}
		return err
	}
}

// nameResolver resolves the names on one command line.
type nameResolver struct {
	c   *cli
	cmd *cobra.Command
	// unresolved describes a name that identifies nothing in the caller's applications.
	unresolved error
	// arguments are the names that the command gets as arguments, and kind is their kind.
	arguments []string
	kind      string
}

func (r *nameResolver) resolveArguments(args []string) {
	usage := strings.Fields(r.cmd.Use)
	if len(usage) < 2 || len(args) == 0 {
		return
	}
	kind := strings.ToLower(strings.Trim(usage[1], "[.]"))
	if kind == "kind" && len(args) > 1 { // as in "mute KIND NAME"
		kind = args[0]
		args = args[1:]
	}
	if nameKinds[kind] == nil {
		return
	}
	if !strings.Contains(usage[1], "...") {
		args = args[:1]
	}
	for i := range args {
		args[i] = r.resolve(kind, args[i])
	}
	r.kind = kind
	r.arguments = args
}

// suggestNames adds the likely spelling of a mistyped argument to a not-found error.
func (r *nameResolver) suggestNames(notFound error) error {
	if len(r.arguments) != 1 { // with several, the error may be about another one
		return notFound
	}
	client, err := r.c.dial()
	if err != nil {
		return notFound
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(r.cmd.Context(), followUpTimeout)
	defer cancel()
	known, err := nameKinds[r.kind](ctx, client)
	similar := appname.Closest(r.arguments[0], known)
	if err != nil || len(similar) == 0 || slices.Contains(known, r.arguments[0]) {
		return notFound
	}
	return fmt.Errorf("%w; did you mean %s?", notFound, strings.Join(similar, " or "))
}

func (r *nameResolver) resolveFlags(kinds map[string]string) {
	// --location sorts before --port and --to, which depend on it.
	for _, flag := range slices.Sorted(maps.Keys(kinds)) {
		if name, _ := r.cmd.Flags().GetString(flag); name != "" {
			must(r.cmd.Flags().Set(flag, r.resolve(kinds[flag], name)))
		}
	}
}

// resolve returns the full name, or else the name as typed.
func (r *nameResolver) resolve(kind, name string) string {
	if name == "" || strings.Contains(name, ".") {
		return name
	}
	if application, _ := r.cmd.Flags().GetString("application"); application != "" {
		return appname.Qualify(application, name)
	}
	all, ofDefault, err := r.list(kind)
	if err != nil || len(all) == 0 || slices.Contains(all, name) {
		return name // the command's own request reports any failure
	}
	matches := slices.DeleteFunc(all, func(full string) bool { return appname.Local(full) != name })
	// A location sends only to the ports of its own application.
	location, _ := r.cmd.Flags().GetString("location")
	if own := appname.Qualify(appname.Of(location), name); slices.Contains(matches, own) {
		return own
	}
	if len(matches) == 1 && (!r.defaultMayHaveHad(kind, name, ofDefault) || r.userMeans(kind, matches[0])) {
		return matches[0]
	}
	if len(matches) > 0 {
		r.c.warnf("note: %s %s needs its full name here: %s", kind, name, strings.Join(matches, " or "))
	}
	switch {
	case len(ofDefault) > 0:
	case len(matches) == 0:
		r.unresolved = fmt.Errorf("your applications have no %s %q", kind, name)
	default:
		r.unresolved = fmt.Errorf("several of your applications have a %s %q", kind, name)
	}
	return name
}

// retainedVersions is the number of an application's deployments that the ledger keeps.
const retainedVersions = 20

// defaultMayHaveHad reports whether the name may be that of a former object of the application default.
// A script that was written for that object must not reach another application.
func (r *nameResolver) defaultMayHaveHad(kind, name string, history []api.Deployment) bool {
	if len(history) == 0 {
		return false
	}
	if len(history) >= retainedVersions {
		return true
	}
	client, err := r.c.dial()
	if err != nil {
		return true
	}
	defer client.Close()
	r.c.nextClient = client
	ctx, cancel := r.c.withTimeout(r.cmd, readTimeout)
	defer cancel()
	return slices.ContainsFunc(history, func(d api.Deployment) bool {
		if d.Removed {
			return false
		}
		file, err := client.DeploymentFile(ctx, d.Version)
		if err != nil {
			return true
		}
		if expanded, err := config.Expand(file.Name, []byte(file.Source)); err == nil {
			return mayDeclare(string(expanded), kind, name)
		}
		return mayDeclare(file.Source, kind, name)
	})
}

var sectionOfKind = map[string]string{"location": "receive_locations", "port": "send_ports", "counter": "counters"}

// mayDeclare is false only if a deployment file certainly has no object of that kind and name.
func mayDeclare(source, kind, name string) bool {
	var file map[string]any
	if yaml.Unmarshal([]byte(source), &file) == nil {
		if section, ok := file[sectionOfKind[kind]].(map[string]any); ok {
			_, declared := section[name]
			return declared
		}
	}
	const implicitHost = "main"
	return source == "" || name == implicitHost || strings.Contains(source, name)
}

// userMeans reports whether a short name stands for full, although the application default may have had
// it. Scripts can run on a terminal too, so only show commands qualify.
func (r *nameResolver) userMeans(kind, full string) bool {
	if r.cmd.Name() != "show" || !r.c.canPrompt() {
		return false
	}
	r.c.warnf("note: showing %s %s", kind, full)
	return true
}

// list returns the names that the caller can see, or none if no application has a prefix. ofDefault
// has the current and past deployments of the application default, if the caller can see them.
func (r *nameResolver) list(kind string) (names []string, ofDefault []api.Deployment, err error) {
	client, err := r.c.dial()
	if err != nil {
		return nil, nil, err
	}
	defer client.Close()
	r.c.nextClient = client
	ctx, cancel := r.c.withTimeout(r.cmd, readTimeout)
	defer cancel()
	applications, err := deployedApplications(ctx, client)
	hasPrefixes := slices.ContainsFunc(applications, func(name string) bool { return name != appname.Default })
	if err != nil || !hasPrefixes {
		return nil, nil, err
	}
	ofDefault, err = client.Deployments(ctx)
	if err != nil {
		return nil, nil, err
	}
	names, err = nameKinds[kind](ctx, client)
	return names, ofDefault, err
}

// currentAndFormerLocations includes the removed locations that still have messages.
func currentAndFormerLocations(ctx context.Context, client *api.Client) (names []string, _ error) {
	s, err := client.Status(ctx)
	if err != nil {
		return nil, err
	}
	for _, l := range s.ReceiveLocations {
		names = append(names, l.Name)
	}
	for _, f := range s.FormerSources {
		names = append(names, f.Location)
	}
	slices.Sort(names)
	return slices.Compact(names), nil
}
