package web

import (
	"fmt"
	"html/template"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/control/chart"
	"github.com/fairlead-io/fairlead/internal/control/tablerows"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// soonExpiring is how early a certificate's expiry is highlighted.
const soonExpiring = 30 * 24 * time.Hour

type tableView struct {
	tablerows.Table

	Find  string
	Lines []tableLine
	Pager pager
	// Selected is the row whose endpoints and secrets are shown, or nil.
	Selected *selectedRow
	// Editor is the address of the form for a new row, if the user may edit.
	Editor string
	// Routes counts the routes that are repeated for the table.
	Routes      int
	Application string
}

type tableLine struct {
	*tablerows.Row

	Href string
}

type selectedRow struct {
	*tablerows.Row

	Endpoints []member
	Alerts    []alert
	// Secrets lists the row's secrets that the user may set.
	Secrets []string
	// File is the API path of the deployment file, which a connection test needs.
	File string
}

// Sparkline draws the last 24 hours.
func (l tableLine) Sparkline() template.HTML {
	return template.HTML(chart.Sparkline(l.Hours, fmt.Sprintf("%d in and %d out in the last 24 hours", l.In.Day, l.Out.Day))) // chart escapes all text
}

// ExpiresSoon reports whether the row's certificate needs a successor.
func (l tableLine) ExpiresSoon() bool { return time.Until(*l.CertificateExpires) < soonExpiring }

func (r *request) hasTables() bool {
	return slices.ContainsFunc(r.status.ReceiveLocations, func(l api.LocationStatus) bool { return l.Table != "" }) ||
		slices.ContainsFunc(r.status.SendPorts, func(p api.PortStatus) bool { return p.Table != "" }) ||
		slices.ContainsFunc(slices.Collect(maps.Keys(r.deployment().Tables)), r.shows)
}

// tables returns all tables by name. A table for which no endpoint is repeated has no rows.
func (r *request) tables(secrets []api.Secret) []tablerows.Table {
	tables := tablerows.Of(r.status, r.traffic(), secrets)
	for name := range r.deployment().Tables {
		i, found := slices.BinarySearchFunc(tables, name, func(t tablerows.Table, name string) int { return strings.Compare(t.Name, name) })
		if !found && r.shows(name) {
			tables = slices.Insert(tables, i, tablerows.Table{Name: name})
		}
	}
	return tables
}

func tablesPage(r *request) (string, any, error) {
	tables := r.tables(nil)
	if len(tables) == 1 {
		return "", redirect(pathOf("table", tables[0].Name)), nil
	}
	return "Tables", tables, nil
}

func tablePage(r *request) (string, any, error) {
	secrets := extra(r, api.SecretStore.Secrets)
	t, err := named(r, "table", r.tables(secrets), func(t *tablerows.Table) string { return t.Name })
	if err != nil {
		return "", nil, err
	}
	v := tableView{Table: *t, Find: strings.TrimSpace(r.query.Get("find"))}
	if r.mayDeploy(appname.Of(t.Name)) {
		v.Editor = "/edit" + pathOf("table", t.Name)
	}
	v.Application = appname.Of(t.Name)
	for _, route := range r.deployment().Routes {
		if route.ForEach == appname.Local(t.Name) && route.Application() == v.Application {
			v.Routes++
		}
	}
	for _, row := range t.Rows {
		if contains(v.Find, row.Key, row.State) {
			v.Lines = append(v.Lines, tableLine{row, r.link("row", row.Key)})
		}
		if row.Key == r.query.Get("row") {
			v.Selected = r.selectRow(row, appname.Of(t.Name), secrets)
		}
	}
	v.Lines, v.Pager = paginate(r, v.Lines, shownRows)
	return t.Name, v, nil
}

func (r *request) selectRow(row *tablerows.Row, application string, secrets []api.Secret) *selectedRow {
	s := &selectedRow{Row: row}
	s.Endpoints = r.members(func(kind, name, _ string) bool {
		return kind == "location" && slices.Contains(row.Locations, name) || kind == "port" && slices.Contains(row.Ports, name)
	})
	for _, e := range s.Endpoints {
		s.Alerts = append(s.Alerts, r.alerts(r.health.Alerts(e.Kind, e.Name))...)
	}
	for _, secret := range secrets {
		if slices.Contains(row.Secrets, secret.Name) && (r.may.Admin || secret.Settable) {
			s.Secrets = append(s.Secrets, secret.Name)
		}
	}
	for _, a := range extra(r, api.ApplicationStore.Applications) {
		if a.Name == application && r.mayDeploy(application) {
			s.File = apiPath("getDeploymentFile", strconv.FormatUint(a.Version, 10))
		}
	}
	return s
}
