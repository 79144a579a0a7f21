//go:build linux

package combinations

import (
	"slices"
	"strings"
)

// cut is one simplification of a scenario. The cuts of one pass can be combined in any order.
type cut func(*scenario)

// shrink returns a smaller scenario for which fails still holds. It tries many cuts at once and
// halves their number after each round, as in delta debugging.
func shrink(s scenario, fails func(scenario) bool) scenario {
	tried := map[string]bool{s.String(): true}
	for _, pass := range []func(scenario) []cut{eventCuts, endpointCuts, settingCuts, eventCuts, endpointCuts, sizeCuts} {
		base, cuts := s, pass(s)
		var kept []cut
		var try func([]cut)
		try = func(cuts []cut) {
			c := base.clone()
			for _, apply := range slices.Concat(kept, cuts) {
				apply(&c)
			}
			c.tidy()
			file := c.String()
			if file == s.String() || !tried[file] && fails(c) {
				s, kept = c, append(kept, cuts...)
			} else if tried[file] = true; len(cuts) > 1 {
				try(cuts[len(cuts)/2:])
				try(cuts[:len(cuts)/2])
			}
		}
		try(cuts)
	}
	return s
}

func eventCuts(s scenario) (cuts []cut) {
	for i := range s.Backlog {
		cuts = append(cuts, func(s *scenario) { s.Backlog[i].Do = "" })
	}
	for i := range s.Events {
		cuts = append(cuts, func(s *scenario) { s.Events[i].Do = "" })
	}
	return append(cuts, func(s *scenario) { s.Nodes = 0 })
}

func endpointCuts(s scenario) (cuts []cut) {
	for _, section := range []string{locations, ports} {
		for _, id := range keys(get[tree](s.Deployment, section)) {
			cuts = append(cuts, func(s *scenario) { set(s.Deployment, section+"."+id, nil) })
		}
	}
	return cuts
}

func settingCuts(s scenario) (cuts []cut) {
	remove := func(path string) { cuts = append(cuts, func(s *scenario) { set(s.Deployment, path, nil) }) }
	remove(hosts)
	remove("adapters")
	for _, section := range []string{locations, ports} {
		for _, id := range keys(get[tree](s.Deployment, section)) {
			e := get[tree](s.Deployment, section, id)
			for _, key := range keys(e) {
				if key == "endpoint" || key == "schedule" {
					for _, inner := range keys(get[tree](e, key)) {
						remove(strings.Join([]string{section, id, key, inner}, "."))
					}
				} else if key != "at" && key != "to" {
					remove(strings.Join([]string{section, id, key}, "."))
				}
			}
		}
	}
	for i, e := range s.Events {
		for _, path := range keys(e.Set) {
			cuts = append(cuts, func(s *scenario) { delete(s.Events[i].Set, path) })
		}
	}
	return append(cuts, func(s *scenario) { s.Lazy = nil })
}

func sizeCuts(s scenario) (cuts []cut) {
	for i := range len(s.Backlog) + len(s.Events) {
		at := func(s *scenario) *event {
			if i < len(s.Backlog) {
				return &s.Backlog[i]
			}
			return &s.Events[i-len(s.Backlog)]
		}
		cuts = append(cuts, func(s *scenario) { at(s).Size = 0 }, func(s *scenario) { at(s).Count = min(at(s).Count, 3) })
	}
	return cuts
}

// tidy removes the events that were cut, empty sections, and references to missing endpoints.
func (s *scenario) tidy() {
	d := s.Deployment
	dropPorts := func(t tree) bool {
		to := slices.DeleteFunc(texts(t, "to"), func(id string) bool { return get[tree](d, ports, id) == nil })
		if len(to) > 0 {
			t["to"] = list(to...)
		}
		return t["to"] != nil && len(to) == 0
	}
	for _, section := range []string{locations, ports} {
		for id := range get[tree](d, section) {
			e := get[tree](d, section, id)
			if dropPorts(e) {
				delete(d[section].(tree), id)
			}
			if get[tree](d, ports, text(e, "backup")) == nil {
				delete(e, "backup")
				delete(e, "backup_after")
			}
			if get[tree](d, ports, text(e, "failed_to")) == nil {
				delete(e, "failed_to")
			}
			if get[tree](d, ports, text(e, "reply_from")) == nil {
				delete(e, "reply_from")
			}
			for key, value := range e {
				if t, ok := value.(tree); ok && len(t) == 0 {
					delete(e, key)
				}
			}
		}
	}
	d["routes"] = slices.DeleteFunc(get[[]any](d, "routes"), func(r any) bool { return dropPorts(r.(tree)) })
	if len(get[[]any](d, "routes")) == 0 {
		delete(d, "routes")
	}
	// An event or a consumer is idle if nothing else in the scenario mentions its object.
	rest := scenario{Deployment: d}
	for _, e := range s.Events {
		rest.Events = append(rest.Events, event{Set: e.Set})
	}
	words := strings.FieldsFunc(rest.String(), func(c rune) bool { return strings.ContainsRune(" \n,:{}[]", c) })
	idle := func(name string) bool { return name != mainHost && !slices.Contains(words, name) }
	gone := func(e event) bool {
		return e.Do == "" || e.Do == "deploy" && len(e.Set) == 0 || e.At != "" && e.Do != "kill" && e.Do != "cut" && e.Do != "restart" && idle(e.At)
	}
	s.Backlog, s.Events, s.Lazy = slices.DeleteFunc(s.Backlog, gone), slices.DeleteFunc(s.Events, gone), slices.DeleteFunc(s.Lazy, idle)
}
