package deployed

import (
	"cmp"
	"maps"
	"slices"
	"sync"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/runtime/config"
	pb "github.com/fairlead-io/fairlead/runtime/ledger/ledgerpb"
	"github.com/fairlead-io/fairlead/runtime/route"
)

// union combines applications, and reuses what has been derived from each.
func union(number uint64, applications map[string]*Version) *Version {
	u := &Version{Number: number, applications: applications, Paths: make(map[string][]config.PathProperty, len(applications))}
	parts := make([]*config.Deployment, 0, len(applications))
	u.Groups = make([]config.Group, 0, len(applications))
	for _, name := range slices.Sorted(maps.Keys(applications)) {
		v := applications[name]
		parts, u.Groups = append(parts, v.Deployment), append(u.Groups, v.Groups...)
		maps.Copy(u.Paths, v.Paths)
	}
	slices.SortFunc(u.Groups, func(a, b config.Group) int { return cmp.Compare(a.Name, b.Name) })
	if len(parts) == 1 && parts[0].Application == "" {
		u.Deployment = parts[0]
	} else {
		u.Deployment = config.Union(parts)
	}
	u.Routes, u.Expected = sync.OnceValues(u.joinRoutes), sync.OnceValue(u.joinExpectations)
	return u
}

func (v *Version) joinRoutes() (_ *route.Table, err error) {
	tables := make(map[string]*route.Table, len(v.applications))
	for name, a := range v.applications {
		if tables[name], err = a.Routes(); err != nil {
			return nil, err
		}
	}
	return route.Join(tables), nil
}

func (v *Version) joinExpectations() map[string][]Expectation {
	all := map[string][]Expectation{}
	for _, a := range v.applications {
		maps.Copy(all, a.Expected())
	}
	return all
}

// Application returns one application of a union, or nil if it is not deployed. v may be nil.
func (v *Version) Application(name string) *Version {
	if v == nil {
		return nil
	}
	return v.applications[name]
}

// Others returns all applications of a union except one, sorted by name. v may be nil.
func (v *Version) Others(application string) (all []*config.Deployment) {
	if v == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(v.applications)) {
		if name != application {
			all = append(all, v.applications[name].Deployment)
		}
	}
	return all
}

// ForGroup narrows a union to the application of a group.
func (v *Version) ForGroup(group string) *Version {
	application := appname.Of(group)
	known, ok := v.narrowed.Load(application)
	if !ok {
		known, _ = v.narrowed.LoadOrStore(application, v.narrow([]string{group}))
	}
	return known.(*Version)
}

// ForLocal narrows a union to the applications with hosts that are not clustered.
func (v *Version) ForLocal() *Version { return v.narrow(v.Local()) }

// narrow returns the union of the applications that the names belong to.
func (v *Version) narrow(names []string) *Version {
	some := map[string]*Version{}
	for _, name := range names {
		if a := v.applications[appname.Of(name)]; a != nil {
			some[appname.Of(name)] = a
		}
	}
	if len(some) == len(v.applications) {
		return v
	}
	return union(v.Number, some)
}

// OfApplication is like [Cache.Of] for one application.
func (c *Cache) OfApplication(s *pb.State, name string) *config.Deployment {
	if v := c.Now(s).Application(name); v != nil {
		return v.Deployment
	}
	return nil
}
