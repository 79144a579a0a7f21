package bindings

import (
	"path"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
)

// archive is a folder to which a pipeline component copied each message.
type archive struct {
	folder string
	steps  []*section // those that precede the component
	// original means that none of those steps changes the content.
	original  bool
	class     string // of the component, if the components file replaces it
	orHistory bool
}

// archive adds an archive of the messages as the steps so far leave them.
func (b *stepBuilder) archive(a archive) {
	a.steps = slices.Clip(b.steps)
	a.original = !b.changesContent
	b.archiveTo = append(b.archiveTo, a)
}

// renameOnConflict is a CopyMode for archive ports. BizTalk has no such mode.
const renameOnConflict = "rename"

// addArchives replaces the archiving components, usually with send ports.
func (c *converter) addArchives() {
	for _, p := range slices.Clone(c.ports) {
		for _, a := range p.archiveTo {
			c.addArchive(&p.endpoint, a).steps = a.steps
		}
	}
	for _, l := range c.locations {
		for _, a := range l.archiveTo {
			c.archiveLocation(l, a)
		}
	}
}

// archiveLocation chooses the replacement that keeps the same content as the component did.
func (c *converter) archiveLocation(l *location, a archive) {
	changedLater := slices.ContainsFunc(l.steps[min(len(a.steps), len(l.steps)):], func(s *section) bool {
		name, _ := s.value("step").(string)
		return name == "filter" || !slices.Contains(readOnlySteps, name)
	})
	alwaysRouted := slices.ContainsFunc(l.subscriptions, func(s *subscription) bool { return len(s.conditions) == 0 })
	switch {
	case !changedLater && alwaysRouted:
		c.addArchive(&l.endpoint, a)
	case l.canMoveTo(a):
		l.moveTo = a.folder
		l.warn("files are moved to the archive folder after delivery, so a suspended file is not there yet")
	case a.orHistory:
		l.track = true
		l.warn("the archive folder gets no copies; the message history keeps the content instead, until its retention ends")
	case a.class != "":
		l.block(causeComponent.of(a.class), l.at, "its archive must be written before later steps or routing, which works only within a FILE location's drive or share; choose such a folder in %s, or add or_history: true to keep the content in the message history", ComponentsFile)
	case changedLater:
		l.lacks("BizTalk archived each message before the later components and maps, but port %s gets it after the steps; to keep the originals, use after_delivery: move instead", c.addArchive(&l.endpoint, a).name)
	default:
		l.lacks("a message that matches no other route would only be archived, instead of being suspended; add port %s to the other routes and remove its own", c.addArchive(&l.endpoint, a).name)
	}
}

func (l *location) canMoveTo(a archive) bool {
	volume := localpath.Volume(a.folder)
	sameVolume := volume != "" && strings.EqualFold(volume, localpath.Volume(l.address))
	free := l.uses("FILE") && l.moveTo == ""
	return a.original && sameVolume && free
}

// moveToArchive writes the settings for a location that archives by moving its files.
func (e *entry) moveToArchive(adapter string) {
	if e.moveTo == "" {
		return
	}
	folder := strings.ReplaceAll(e.moveTo, `\`, "/")
	if adapter == "file" {
		folder = e.localFolder(folder)
	} else {
		folder = path.Clean("/" + folder[len(localpath.Volume(e.moveTo)):])
	}
	e.set("after_delivery", "move")
	e.settings.add("move_to", e.template(folder), "")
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
