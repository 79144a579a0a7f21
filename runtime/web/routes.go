package web

import (
	"context"
	"html/template"
	"strconv"
	"strings"

	"github.com/fairlead-io/fairlead/internal/control/flowgraph"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

type routesView struct {
	Find   string
	Routes []numberedRoute
	Pager  pager
	// Flows is set if the page shows only one route.
	Flows []template.HTML

	// Location and Properties are the inputs of the test form.
	Location, Properties string
	Result               *api.RouteReply
	Problem              string
}

type numberedRoute struct {
	config.Route

	// Index counts the routes of all applications. Number is the one that the editor shows.
	Index, Number int
	// Edit links to the editor.
	Edit string
}

// routeTester is the part of [api.Exchange] that the routes page uses.
type routeTester interface {
	TestRoute(ctx context.Context, r api.RouteRequest) (*api.RouteReply, error)
}

func routesPage(r *request) (string, any, error) {
	v := routesView{Find: strings.TrimSpace(r.query.Get("find")), Location: r.query.Get("location"), Properties: r.query.Get("properties")}
	only := r.query.Get("only")
	d := r.deployment()
	numbers := d.RouteNumbers()
	for i, route := range d.Routes {
		application := route.Application()
		edit := "/edit/routes/" + strconv.Itoa(numbers[i]-1)
		if r.application() != "" && r.application() != application {
			continue
		}
		if application != r.editedApplication() || r.application() != "" {
			edit = inApplication(edit, application)
		}
		if (only == "" || only == strconv.Itoa(i)) && contains(v.Find, route.Name, route.NamePattern, route.When, strings.Join(route.To, "\n")) {
			v.Routes = append(v.Routes, numberedRoute{route, i, numbers[i], edit})
		}
	}
	v.Routes, v.Pager = paginate(r, v.Routes, shownRows)
	if only != "" {
		v.Flows = r.diagram(flowgraph.Filter{Focus: flowgraph.Route + "/" + only})
	}
	if v.Location != "" {
		var err error
		if v.Result, err = v.test(r); err != nil {
			v.Problem = r.explain(err)
		}
	}
	return "Routes", v, nil
}

func (v *routesView) test(r *request) (*api.RouteReply, error) {
	properties := map[string]string{}
	for line := range strings.Lines(v.Properties) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), "="); ok {
			properties[strings.TrimSpace(name)] = strings.TrimSpace(value)
		} else if name != "" {
			return nil, api.BadRequest("%q is not a property; write NAME=VALUE", name)
		}
	}
	return required(r, func(b routeTester, ctx context.Context) (*api.RouteReply, error) {
		return b.TestRoute(ctx, api.RouteRequest{Location: v.Location, Context: properties})
	})
}
