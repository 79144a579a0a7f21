package bindings

import (
	"slices"
	"strings"
)

// archive is a folder to which a pipeline component copied each message.
type archive struct {
	folder string
	steps  []*section // those that precede the component
}

// renameOnConflict is a CopyMode for archive ports. BizTalk has no such mode.
const renameOnConflict = "rename"

// addArchives adds a send port for each archiving component.
func (c *converter) addArchives() {
	for _, p := range slices.Clone(c.ports) {
		for _, a := range p.archiveTo {
			c.addArchive(&p.endpoint, a).steps = a.steps
		}
	}
	for _, l := range c.locations {
		for _, a := range l.archiveTo {
			c.addArchive(&l.endpoint, a)
		}
		switch unconditional := func(s *subscription) bool { return len(s.conditions) == 0 }; {
		case len(l.archives) == 0:
		case l.changesContent:
			l.lacks("BizTalk archived each message before the later components and maps, but port %s gets it after the steps; to keep the originals, use after_delivery: move instead", l.archives[0].name)
		case !slices.ContainsFunc(l.subscriptions, unconditional):
			l.lacks("a message that matches no other route would only be archived, instead of being suspended; add port %s to the other routes and remove its own", l.archives[0].name)
		}
	}
}

func (c *converter) addArchive(from *endpoint, a archive) *port {
	p := c.addPort(from, from.name+"-archive", "FILE")
	p.of = "archive of " + from.of
	p.address = strings.TrimRight(a.folder, `\/`) + `\%SourceFileName%`
	p.props.values["copymode"] = renameOnConflict
	p.note("replaces an archiving pipeline component; copies keep the message's file name, and are renamed if it is taken")
	from.archives = append(from.archives, p)
	return p
}
