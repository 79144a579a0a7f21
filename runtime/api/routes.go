package api

import (
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/internal/routes"
)

// route is the only declaration of an API route. The server, the client, the web console and the
// documentation all use it. To add one, declare it beside its client method, add it to its topic's
// list, such as batchRoutes, and run
//
//	go test ./runtime/api -run Generated -update
type route struct {
	routes.Route
	handler handler
}

func newRoute(r routes.Route, h handler) *route { return &route{r, h} }

// path returns the route's path, with its wildcards replaced by values.
func (r *route) path(values ...string) string {
	_, path, _ := strings.Cut(r.Pattern, " ")
	return routes.Fill(path, values...)
}

// sections lists the topics in the order of the reference page.
var sections = []struct {
	title  string
	routes []*route
}{
	{"Status", slices.Concat(healthRoutes, statusRoutes, muteRoutes)},
	{"Events and the journal", []*route{listEvents, searchEvents, exportEvents, readJournal}},
	{"Nodes and hosts", slices.Concat(nodeRoutes, hostRoutes)},
	{"Locations and ports", slices.Concat(locationRoutes, portRoutes, counterRoutes)},
	{"Traffic", trafficRoutes},
	{"Messages", messageRoutes},
	{"Deployments", slices.Concat(deploymentRoutes, applicationRoutes, draftRoutes)},
	{"Workbench", workbenchRoutes},
	{"Embedded queues", queueRoutes},
	{"Cluster administration", slices.Concat(settingsRoutes, adapterRoutes, notifyRoutes, secretRoutes, backupRoutes, tokenRoutes, grantRoutes, joinRoutes)},
}

func allRoutes() (all []*route) {
	for _, section := range sections {
		all = append(all, section.routes...)
	}
	return all
}

// Paths returns the path of each route by its OpenAPI operation ID. For example, the path of
// "moveHost" is "/v1/hosts/{name}/move".
func Paths() map[string]string {
	all := map[string]string{}
	for _, route := range allRoutes() {
		all[route.ID] = route.path()
	}
	return all
}

// Rights returns the minimum role for each route, such as "POST /v1/hosts/{name}/move".
func Rights() map[string]string {
	all := map[string]string{notFoundRoute: RoleViewer}
	for _, route := range allRoutes() {
		all[route.Pattern] = route.Role
	}
	return all
}
