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
	"strconv"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/signin"
)

//go:embed assets
var assets embed.FS

// Backend provides the data that the console shows.
type Backend interface {
	Status(ctx context.Context) (*api.Status, error)
	Messages(ctx context.Context, f api.MessageFilter) (*api.MessageList, error)
	Message(ctx context.Context, id string) (*api.Message, error)
	Events(ctx context.Context, after uint64) ([]api.Event, error)
	Deployments(ctx context.Context) ([]api.Deployment, error)
	Compare(ctx context.Context, before, after uint64) ([]string, error)
}

const (
	// policy allows pages to load only their own files, and forbids framing.
	policy = "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
)

type pages struct {
	backend  Backend
	log      *slog.Logger
	provider *signin.Provider
	pages    map[string]*template.Template
}

// New returns the console's handlers, keyed by [http.ServeMux] pattern. provider is nil if
// OpenID Connect is not configured.
func New(b Backend, log *slog.Logger, provider *signin.Provider) (map[string]http.HandlerFunc, error) {
	p := &pages{backend: b, log: log, provider: provider, pages: map[string]*template.Template{}}
	for _, name := range []string{"overview", "location", "messages", "message", "events", "deployments", "signin", "problem"} {
		t, err := template.New("layout.html").Funcs(functions).ParseFS(assets, "assets/layout.html", "assets/"+name+".html")
		if err != nil {
			return nil, err
		}
		p.pages[name] = t
	}
	files, err := fs.Sub(assets, "assets")
	if err != nil {
		return nil, err
	}
	all := map[string]http.HandlerFunc{
		"GET /{$}": p.overview, "GET /locations/{name}": p.location, "GET /messages": p.messages, "GET /messages/{id}": p.message, "GET /events": p.events,
		"GET /deployments": p.deployments, "GET " + api.SignInPath: p.signIn, "POST " + api.SignInPath: p.signedIn, "POST " + signOutPath: p.signOut,
	}
	if provider != nil {
		maps.Copy(all, provider.Pages())
	}
	for _, name := range []string{"page.css", "page.js", "icon.svg"} { // not the templates
		all["GET "+api.AssetsPath+name] = func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Cache-Control", "no-cache") // the files change with an upgrade
			http.ServeFileFS(w, r, files, name)
		}
	}
	return all, nil
}

// view is the data for the layout, including the page's own content.
type view struct {
	Title, Here string
	Cluster     string
	// Who is the authenticated user, or nil.
	Who *api.Principal
	// CanSignIn is true if an issuer is configured and the user is not signed in.
	CanSignIn bool
	// Newest is the index of the newest event at render time. The script follows later ones.
	Newest  uint64
	Content any
}

// show renders a page, or an error page if err is not nil.
func (p *pages) show(w http.ResponseWriter, r *http.Request, name string, v view, err error) {
	status := http.StatusOK
	if err != nil {
		name, status = "problem", http.StatusInternalServerError
		var known *api.Problem
		if errors.As(err, &known) {
			status, v.Content = known.Status, known.Error()
		} else {
			p.log.Error("cannot render console page", "path", r.URL.Path, "error", err)
			v.Content = "This page could not be rendered. See the node's log for details."
		}
	}
	v.Here, v.Who = r.URL.Path, api.PrincipalFrom(r.Context())
	v.CanSignIn = p.provider != nil && v.Who == nil
	if v.Here == api.SignInPath { // reveal nothing to unauthenticated users
		p.write(w, r, name, status, v)
		return
	}
	if s, err := p.backend.Status(r.Context()); err == nil {
		v.Cluster = s.Cluster.Name
	}
	if events, err := p.backend.Events(r.Context(), 0); err == nil && len(events) > 0 {
		v.Newest = events[len(events)-1].Index
	}
	p.write(w, r, name, status, v)
}

func (p *pages) write(w http.ResponseWriter, r *http.Request, name string, status int, v view) {
	var out bytes.Buffer
	if err := p.pages[name].Execute(&out, v); err != nil {
		p.log.Error("cannot render console page", "path", r.URL.Path, "error", err)
		http.Error(w, "This page could not be rendered. See the node's log for details.", http.StatusInternalServerError)
		return
	}
	h := w.Header()
	h.Set("Content-Type", "text/html; charset=utf-8")
	h.Set("Content-Security-Policy", policy)
	h.Set("Referrer-Policy", "no-referrer")
	w.WriteHeader(status)
	_, _ = w.Write(out.Bytes())
}

// change is a deployment with its differences from the previous one.
type change struct {
	api.Deployment

	// Compared is true if Differences was computed.
	Compared    bool
	Differences []string
}

// deployments lists the deployments, with differences for the newest ones and for the requested
// one.
func (p *pages) deployments(w http.ResponseWriter, r *http.Request) {
	all, err := p.backend.Deployments(r.Context())
	changes := make([]change, len(all))
	for i, d := range all {
		changes[i].Deployment = d
		asked := r.URL.Query().Get("of") == strconv.FormatUint(d.Version, 10)
		if changes[i].Compared = i+1 < len(all) && (i < comparedDeployments || asked); changes[i].Compared && err == nil {
			changes[i].Differences, err = p.backend.Compare(r.Context(), all[i+1].Version, d.Version)
		}
	}
	p.show(w, r, "deployments", view{Title: "Deployments", Content: changes}, err)
}

// comparedDeployments is the number of recent deployments whose differences are always shown.
const comparedDeployments = 5
