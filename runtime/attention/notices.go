package attention

import "github.com/fairlead-io/fairlead/runtime/api"

// notices adds a port's recent possible duplicates and replaced files.
func (l *list) notices(p *api.PortStatus) {
	add := func(kind string, n *api.RecentNotices, what, check string) {
		list := "fairlead message list --notice " + kind + " --port " + p.Name
		l.add(line{kind: "port", name: p.Name, about: kind, order: list, since: &n.First},
			"port %s %s since %s, most recently %s at %s: %s (%s), then clear this alert: fairlead port acknowledge %s",
			p.Name, what, clock(n.First), n.Example, clock(n.Last), check, list, p.Name)
	}
	if n := p.PossibleDuplicates; n != nil {
		add(api.NoticePossibleDuplicate, n, "may have delivered "+Count(n.Messages, "message")+" twice", "check the destination for duplicates")
	}
	if n := p.ReplacedFiles; n != nil {
		add(api.NoticeFileReplaced, n, "has overwritten "+Count(n.Messages, "unconsumed file"), "set if_exists or use unique names, and check what was lost")
	}
}
