package web

import (
	"bytes"
	"context"
	"embed"
	"errors"
	"html/template"
	"io/fs"
	"log/slog"
	"maps"
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/internal/routes"
	"github.com/fairlead-io/fairlead/runtime/signin"
)

//go:embed assets templates
var files embed.FS

// Backend provides the data that the console shows. If it also implements the optional interfaces
// of package api, such as [api.TrafficReader], the console shows their data too.
type Backend interface {
	Status(ctx context.Context) (*api.Status, error)
	Messages(ctx context.Context, f api.MessageFilter) (*api.MessageList, error)
	Message(ctx context.Context, id string) (*api.Message, error)
	Events(ctx context.Context, after uint64) ([]api.Event, error)
	Deployments(ctx context.Context) ([]api.Deployment, error)
	Compare(ctx context.Context, before, after uint64) ([]string, error)
}

// policy allows pages to load only their own files, and forbids framing.
const policy = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"

const renderFailed = "This page could not be rendered. See the node's log for details."

type pages struct {
	backend       Backend
	log           *slog.Logger
	provider      *signin.Provider
	templates     map[string]*template.Template
	configuration configurationCache
}

// page is a route of the console.
type page struct {
	pattern string
	// template is a file in templates/, and section the path of the page's navigation entry.
	template, section string
	content           func(*request) (title string, content any, err error)
}

var allPages = []page{
	{"GET /{$}", "flow", "/", flowPage},
	{"GET /alerts", "alerts", "/alerts", alertsPage},
	{"GET /messages", "messages", "/messages", messagesPage},
	{"GET /messages/{id}", "message", "/messages", messagePage},
	{"GET /deliveries", "problem", "/messages", deliveriesPage},
	{"GET /locations", "locations", "/locations", locationsPage},
	{"GET /locations/{name}", "location", "/locations", locationPage},
	{"GET /ports", "ports", "/ports", portsPage},
	{"GET /ports/{name}", "port", "/ports", portPage},
	{"GET /routes", "routes", "/routes", routesPage},
	{"GET /tables", "tables", "/tables", tablesPage},
	{"GET /tables/{name}", "table", "/tables", tablePage},
	{"GET /queues", "queues", "/queues", queuesPage},
	{"GET /queues/{name}", "queue", "/queues", queuePage},
	{"GET /hosts", "hosts", "/hosts", hostsPage},
	{"GET /hosts/{name}", "host", "/hosts", hostPage},
	{"GET /nodes", "nodes", "/nodes", nodesPage},
	{"GET /nodes/{name}", "node", "/nodes", nodePage},
	{"GET /adapters", "adapters", "/adapters", adaptersPage},
	{"GET /events", "events", "/events", eventsPage},
	{"GET /deployments", "deployments", "/deployments", deploymentsPage},
	{"GET /edit", "editor", "/deployments", editorPage},
	{"GET /edit/{kind}", "editor", "/deployments", editorPage},
	{"GET /edit/{kind}/{name}", "editor", "/deployments", editorPage},
	{"GET /workbench", "workbench", "/workbench", workbenchPage},
	{"GET /secrets", "secrets", "/secrets", secretsPage},
	{"GET /tokens", "tokens", "/tokens", tokensPage},
	{"GET /settings", "settings", "/settings", settingsPage},
	{api.NotFoundPage, "problem", "", func(r *request) (string, any, error) {
		return "", nil, api.NotFound("The console has no page %s.", r.URL.Path)
	}},
}

// parseTemplates returns each file of templates/ combined with the layout and the shared parts.
var parseTemplates = sync.OnceValues(func() (map[string]*template.Template, error) {
	base, err := template.New("layout.html").Funcs(functions).Funcs(functionsIn(time.UTC)).ParseFS(files, "templates/layout.html", "templates/parts.html")
	if err != nil {
		return nil, err
	}
	names, err := fs.Glob(files, "templates/*.html")
	if err != nil {
		return nil, err
	}
	all := map[string]*template.Template{}
	for _, name := range names {
		t, err := base.Clone()
		if err == nil {
			all[strings.TrimSuffix(path.Base(name), ".html")], err = t.ParseFS(files, name)
		}
		if err != nil {
			return nil, err
		}
	}
	return all, nil
})

// New returns the console's handlers, keyed by [http.ServeMux] pattern. provider is nil if
// OpenID Connect is not configured.
func New(b Backend, log *slog.Logger, provider *signin.Provider) (map[string]http.HandlerFunc, error) {
	templates, err := parseTemplates()
	if err != nil {
		return nil, err
	}
	p := &pages{backend: b, log: log, provider: provider, templates: templates}
	all := map[string]http.HandlerFunc{"GET " + api.SignInPath: p.signIn, "POST " + api.SignInPath: p.signedIn, "POST " + signOutPath: p.signOut}
	for _, page := range allPages {
		all[page.pattern] = func(w http.ResponseWriter, r *http.Request) { p.serve(w, r, page) }
	}
	all[routes.ErrorPage] = p.showFailure
	all["GET "+manualPath+"{file...}"] = p.serveManual
	if provider != nil {
		maps.Copy(all, provider.Pages())
	}
	assets, err := files.ReadDir("assets")
	for _, asset := range assets {
		all["GET "+api.AssetsPath+asset.Name()] = func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Cache-Control", "no-cache") // the files change with an upgrade
			http.ServeFileFS(w, r, files, "assets/"+asset.Name())
		}
	}
	return all, err
}

// view is the data for the layout and for a page's template.
type view struct {
	Title string
	// Page is what the page's content function returned.
	Page any
	// Status is nil on the sign-in page, which reveals nothing.
	Status     *api.Status
	Navigation []navigationGroup
	// Who is the authenticated user, or nil.
	Who *api.Principal
	May permissions
	// DraftKey encrypts the user's drafts in the browser. It is in base64.
	DraftKey string
	// CanSignIn is true if an issuer is configured and the user is not signed in.
	CanSignIn bool
	// Address is the path and query of this page, to which a sign-in returns.
	Address string
	// Sort is the order of a list, which its filter keeps.
	Sort string
	// Application is the selected application, or "". Applications are the filter's options.
	Application  string
	Applications []string

	zone *time.Location
}

// In returns a path with the selected application.
func (v view) In(path string) string { return inApplication(path, v.Application) }

// redirect is the content of a page that only leads to another address on this node.
type redirect string

// serve renders a page, or an error page.
func (p *pages) serve(w http.ResponseWriter, httpRequest *http.Request, page page) {
	r, err := p.newRequest(httpRequest)
	v := view{Status: r.status, Who: api.PrincipalFrom(r.Context()), May: r.may, Navigation: navigation(r, page.section), zone: r.zone}
	v.Address = httpRequest.URL.RequestURI()
	v.Sort = r.query.Get("sort")
	v.DraftKey = draftKey(p.backend, v.Who)
	v.CanSignIn = p.provider != nil && v.Who == nil
	if v.Application = r.application(); slices.Contains(filteredPages, r.URL.Path) {
		v.Applications = r.applicationChoices()
	}
	if err == nil {
		v.Title, v.Page, err = page.content(r)
	}
	if to, ok := v.Page.(redirect); ok {
		http.Redirect(w, httpRequest, string(to), http.StatusSeeOther)
		return
	}
	if err == nil {
		p.write(w, page.template, http.StatusOK, v)
		return
	}
	shown := routes.Failure{Status: http.StatusInternalServerError, Text: r.explain(err)}
	if known := (*api.Problem)(nil); errors.As(err, &known) {
		shown.Status = known.Status
	}
	v.Title, v.Page = http.StatusText(shown.Status), shown
	p.write(w, "problem", shown.Status, v)
}

// showFailure renders an error of the API, such as that of a download. The page has no data of the
// cluster, because the error may be a refused sign-in.
func (p *pages) showFailure(w http.ResponseWriter, r *http.Request) {
	failure := routes.FailureFrom(r.Context())
	if failure.Status == http.StatusUnauthorized {
		failure.Text = "You are not signed in. Return to the console, sign in, and try again."
	}
	p.write(w, "problem", failure.Status, view{Title: http.StatusText(failure.Status), Page: failure, zone: time.UTC})
}

// explain returns the text that a user may see for an error, and logs the others.
func (r *request) explain(err error) string {
	if known := (*api.Problem)(nil); errors.As(err, &known) {
		return known.Error()
	}
	r.log.Error("cannot render console page", "path", r.URL.Path, "error", err)
	return renderFailed
}

func (p *pages) write(w http.ResponseWriter, name string, status int, v view) {
	var out bytes.Buffer
	t, err := p.templates[name].Clone() // each request has its own time zone
	if err == nil {
		err = t.Funcs(functionsIn(v.zone)).Execute(&out, v)
	}
	if err != nil {
		p.log.Error("cannot render console page", "page", name, "error", err)
		http.Error(w, renderFailed, http.StatusInternalServerError)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", policy)
	h.Set("Referrer-Policy", "no-referrer")
	w.WriteHeader(status)
	_, _ = w.Write(out.Bytes())
}
