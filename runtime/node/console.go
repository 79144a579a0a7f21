package node

import (
	"net/http"
	"reflect"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/signin"
	"github.com/fairlead-io/fairlead/runtime/web"
)

// console serves the web console under the sign_in section that is in effect. A change of the
// section ends the sessions, because their roles were granted under the old one.
type console struct {
	node    *Node
	backend filteredBackend

	mu      sync.Mutex
	current *consoleState
}

// consoleState is the console for one sign_in section.
type consoleState struct {
	section  config.SignInSection
	provider *signin.Provider // nil without an issuer
	pages    map[string]http.HandlerFunc
	// limited has the pages for users without a cluster-wide role. They can reach only filtered data.
	limited map[string]http.HandlerFunc
}

func (s *consoleState) pagesFor(r *http.Request) map[string]http.HandlerFunc {
	if api.ApplicationsWith(r.Context(), appname.View).All {
		return s.pages
	}
	return s.limited
}

func (c *console) build(section config.SignInSection) (s *consoleState, err error) {
	n := c.node
	s = &consoleState{section: section}
	if section.Issuer != "" {
		s.provider = signin.New(signin.Config{Section: section, Secret: n.resolver().Text, Log: n.log})
	}
	if s.pages, err = web.New(c.backend, n.log, s.provider); err == nil {
		s.limited, err = web.New(c.backend.Filter, n.log, s.provider)
	}
	return s, err
}

func (c *console) state() *consoleState {
	c.mu.Lock()
	defer c.mu.Unlock()
	if section := c.node.settings.Current().SignIn; c.current == nil || !reflect.DeepEqual(section, c.current.section) {
		c.current, _ = c.build(section) // cannot fail: routes has already parsed the same templates
	}
	return c.current
}

// authenticator returns the OpenID Connect authenticator, or nil.
func (c *console) authenticator() api.Authenticator {
	if provider := c.state().provider; provider != nil {
		return provider
	}
	return nil
}

// routes returns the routes of all pages, including those that exist only with an issuer.
func (c *console) routes() (map[string]http.HandlerFunc, error) {
	all, err := c.build(config.SignInSection{Issuer: "any"})
	if err != nil {
		return nil, err
	}
	routes := map[string]http.HandlerFunc{}
	for pattern := range all.pages {
		routes[pattern] = func(w http.ResponseWriter, r *http.Request) {
			if page := c.state().pagesFor(r)[pattern]; page != nil {
				page(w, r)
			} else {
				http.NotFound(w, r)
			}
		}
	}
	return routes, nil
}
