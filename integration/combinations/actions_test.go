//go:build linux

package combinations

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/fairlead-io/fairlead/demo/cluster"
	"github.com/fairlead-io/fairlead/internal/testkit/await"
	"github.com/fairlead-io/fairlead/runtime/api"
)

// actions maps each event to its implementation.
var actions = map[string]func(*run, event) error{
	// Partners.
	"put":     (*run).put,
	"rewrite": (*run).rewrite,
	"revise":  (*run).revise,
	"upload":  (*run).upload,
	"repeat":  (*run).repeat,
	"answers": (*run).awaitAnswers,
	"purge":   (*run).purge,
	"pause":   (*run).pause,
	"down":    func(r *run, e event) error { return r.setFault(fault{place: e.At}, true) },
	"up":      func(r *run, e event) error { return r.setFault(fault{place: e.At}, false) },
	"reject":  func(r *run, e event) error { return r.setFault(fault{place: e.At, rejection: true}, true) },
	"accept":  func(r *run, e event) error { return r.setFault(fault{place: e.At, rejection: true}, false) },
	// Limits of partners' servers.
	"expire":      (*run).expirePassword,
	"one-session": (*run).allowOneSession,
	"no-space":    (*run).fillPartnerDisk,
	// Operators.
	"deploy":   func(r *run, e event) error { return r.deploy(edited(r.deployment(), e.Set), 0) },
	"rollback": (*run).rollback,
	"neighbor": (*run).deployNeighbor,
	"push":     (*run).push,
	"secret":   (*run).changeSecret,
	"stop":     func(r *run, e event) error { return r.setStopped(e.At, true) },
	"start":    func(r *run, e event) error { return r.setStopped(e.At, false) },
	"move":     (*run).move,
	"drain":    (*run).drain,
	"restart":  (*run).restart,
	"resume":   func(r *run, _ event) error { return r.decideAll(false) },
	"discard":  func(r *run, _ event) error { return r.decideAll(true) },
	"settle":   func(r *run, _ event) error { return r.settle() },
	"progress": (*run).awaitProgress,
	"close":    (*run).closeBatches,
	"gather":   (*run).awaitOpenBatch,
	"backup":   (*run).backUp,
	"restore":  (*run).restore,
	// Machines.
	"kill": (*run).kill,
	"cut":  (*run).cutPower,
	"fill": (*run).fillDisk,
	"free": (*run).freeDisk,
}

func (r *run) put(e event) error {
	src, ok := r.world.places[e.At].(source)
	if !ok {
		return nil
	}
	var inputs []*input
	for i := range e.Count {
		number := len(r.inputs) + 1 + i
		extension := []string{".csv", ".xml"}[i%2]
		in := &input{number: number, source: e.At, size: e.Size, hl7: e.HL7, name: fmt.Sprintf("u%05d%s", number, extension)}
		in.afterRestore = !r.restoredAt.IsZero()
		if half := (e.Count + 1) / 2; e.Pairs {
			in.name = fmt.Sprintf("u%05d%s", len(r.inputs)+1+i%half, []string{".csv", ".xml"}[i/half])
		}
		if e.Bad {
			in.name, in.size = fmt.Sprintf("u%05d%s%s", number, badName, extension), badSize
		}
		_, isFolder := src.(*folder)
		switch {
		case !isFolder:
			in.batch = -1 // other sources keep their items in the order of their arrival
		case e.Folder:
			in.batch = len(r.inputs) + 1
			in.folder = fmt.Sprintf("batch%05d", in.batch)
		case len(r.versions) == 0:
			in.batch = -1
		}
		// A partner that overwrites an undelivered file loses it, so it waits for the name.
		name := fmt.Sprintf("r%05d%s", i, extension)
		f, named := src.(namedSource)
		if e.Repeat && (!named || await.Every(r.ctx, consumeEvery, time.Second/time.Duration(e.Count), func() bool { return !f.has(name) && !f.has(name+doneSuffix) })) {
			in.name = name
		}
		inputs = append(inputs, in)
	}
	if e.OneFile {
		joinIntoFile(inputs)
	} else if e.Lines {
		joinIntoFiles(inputs)
	}
	return r.add(src, inputs)
}

// joinIntoFiles makes inputs the lines of files of different lengths.
func joinIntoFiles(inputs []*input) {
	for i := 0; len(inputs) > 0; i++ {
		file := inputs[:min(maxLines-i%3, len(inputs))]
		joinIntoFile(file)
		inputs = inputs[len(file):]
	}
}

func joinIntoFile(inputs []*input) {
	for n, in := range inputs {
		in.name, in.line, in.lines = inputs[0].name, n+1, len(inputs)
	}
}

// rewrite gives new content of the same size to the delivered files that a source keeps.
func (r *run) rewrite(e event) error {
	f, ok := r.world.places[e.At].(namedSource)
	if !ok {
		return nil
	}
	if err := r.settle(); err != nil {
		return err
	}
	view, err := r.observe()
	if err != nil || len(view.open) > 0 {
		return err
	}
	var inputs []*input
	for _, old := range r.inputs {
		always := !slices.ContainsFunc(r.plans(old, 0, len(r.versions)), func(p plan) bool {
			return !p.keeps() || p.retakes() || text(p.location, "endpoint", "retake") == "never"
		})
		if old.source == e.At && old.atSource && always && !old.discarded && r.delivered(old) {
			old.replaced = true
			inputs = append(inputs, &input{number: len(r.inputs) + 1 + len(inputs), source: e.At, folder: old.folder, name: old.name, size: old.size, hl7: old.hl7})
		}
	}
	return r.add(f, inputs)
}

// register records inputs that are about to appear at their source.
func (r *run) register(inputs ...*input) error {
	for _, in := range inputs {
		in.put, in.atSource = time.Now(), true
		in.first, in.stayed, in.seen = r.applied, r.applied, max(len(r.versions)-1, 0)
		for _, d := range r.world.destinations {
			if err := d.announce(in.name); err != nil {
				return err
			}
		}
	}
	r.inputs = append(r.inputs, inputs...)
	return nil
}

func (r *run) add(src source, inputs []*input) error {
	if len(inputs) == 0 {
		return nil
	}
	if err := r.register(inputs...); err != nil {
		return err
	}
	doneFiles := anyLocation(r.s.Deployment, func(l tree) bool {
		return l["at"] == inputs[0].source && text(l, "endpoint", "done_file") != ""
	})
	if err := src.put(inputs, doneFiles); err != nil {
		return err
	}
	r.poll(inputs)
	return nil
}

// poll asks the cron locations of some inputs to poll now. If a location picks one of them up, it
// has to deliver them all.
func (r *run) poll(inputs []*input) {
	byLocation := map[string][]*input{}
	for _, in := range inputs {
		if p := planFor(r.deployment(), in); p.manual() {
			name := r.fullName(nameOf(r.deployment(), locations, p.id))
			byLocation[name] = append(byLocation[name], in)
		}
	}
	for _, name := range keys(byLocation) {
		if r.once(setLocation(name, api.LocationPoll)) != nil {
			continue // it is stopped, or has no owner
		}
		inputs := byLocation[name]
		started := await.Every(r.ctx, lookEvery/4, time.Second, func() bool {
			return r.once(func(ctx context.Context, c *api.Client) error {
				list, err := c.Messages(ctx, api.MessageFilter{Location: name, History: true})
				if err == nil && !slices.ContainsFunc(list.Messages, func(m api.Message) bool {
					return slices.ContainsFunc(inputs, func(in *input) bool { return in.name[0] == 'u' && names(m, in) })
				}) {
					err = errors.New("not picked up")
				}
				return err
			}) == nil
		})
		for _, in := range inputs {
			in.polled = started && len(r.namesakes(in)) == 0
		}
	}
}

func setLocation(name, command string) func(context.Context, *api.Client) error {
	return func(ctx context.Context, c *api.Client) error {
		_, err := c.SetLocation(ctx, name, command)
		return err
	}
}

// setFault starts or ends an outage or a period of rejections.
func (r *run) setFault(f fault, on bool) error {
	f.place = baseOf(f.place)
	i := slices.Index(r.faults, f)
	p := r.world.places[f.place]
	if p == nil || on == (i >= 0) {
		return nil
	}
	if on {
		r.faults = append(r.faults, f)
		if !f.rejection && r.downSince[f.place].IsZero() {
			r.downSince[f.place] = time.Now()
		}
	} else {
		defer func() { r.faults[i].until = time.Now() }()
	}
	if !f.rejection {
		return r.setDown(p, on)
	}
	if d, ok := p.(destination); ok {
		d.setRejecting(on)
		r.world.consume(true) // removes the occupants
	}
	return nil
}

// setDown waits for a server's port if necessary. A process that another scenario is starting keeps
// the closed listener open until its exec.
func (r *run) setDown(p place, down bool) (err error) {
	await.Every(r.ctx, lookEvery, commandWithin, func() bool {
		err = p.setDown(down)
		return !errors.Is(err, syscall.EADDRINUSE)
	})
	return err
}

// deploy deploys d, or rolls back to it if its version number is given.
func (r *run) deploy(d tree, number uint64) error {
	if r.diskFull {
		return nil
	}
	if hasTwoReaders(d) {
		return errors.New("two locations of the scenario take the same files")
	}
	if err := errors.Join(r.world.prepare(d), r.scanSources(), r.prepareMove(d)); err != nil {
		return err
	}
	file, err := yaml.Marshal(render(d, r.world.address, r.symbols))
	if err != nil {
		return err
	}
	files, err := stepFiles(file)
	if err != nil {
		return err
	}
	var reply *api.DeployReply
	err = r.command(func(ctx context.Context, c *api.Client) (err error) {
		if number != 0 {
			reply, err = c.Restore(ctx, number, false)
		} else {
			reply, err = c.Deploy(ctx, api.DeployRequest{Name: "app.yaml", Source: string(file), Files: api.StepFiles(files).OrNil()})
		}
		return err
	})
	switch why := findings(err); {
	case why != "" && (mustBeRefused(d) || sharesClaims(d)):
		r.logf("refused: %s", why)
		return nil
	case why != "":
		r.report(refused, "%s", why)
		return nil
	case err != nil:
		return err
	case mustBeRefused(d):
		r.report(accepted, "a location's cron schedule lies outside its window")
		return errRefused
	}
	r.restarted = time.Now()
	r.versions = append(r.versions, version{d, reply.Version, r.restarted})
	r.logf("deployment %d: effects %q, pending %q", reply.Version, reply.Effects, reply.Pending)
	if len(reply.Pending) == 0 {
		r.applied = len(r.versions) - 1
	}
	if err := os.WriteFile(filepath.Join(r.dir, fmt.Sprintf("deployment-%d.yaml", reply.Version)), file, 0o600); err != nil {
		return err
	}
	if len(r.versions) == 1 {
		r.poll(r.inputs)
	}
	return nil
}

func (r *run) rollback(event) error {
	if len(r.versions) < 2 {
		return nil
	}
	v := r.versions[len(r.versions)-2]
	return r.deploy(v.deployment, v.number)
}

func (r *run) changeSecret(event) error {
	return r.operate(func(ctx context.Context, c *api.Client) error {
		return c.SetSecret(ctx, secretName, fmt.Sprint("value-", len(r.log)))
	})
}

// operate runs a command that may restart hosts. It would be rejected on a full disk.
func (r *run) operate(call func(context.Context, *api.Client) error) error {
	if r.diskFull {
		return nil
	}
	defer func() { r.restarted = time.Now() }()
	return r.command(call)
}

func (r *run) setStopped(id string, stop bool) error {
	d, command := r.deployment(), "start"
	if r.stopped[id] = stop; stop {
		command = "stop"
	}
	return r.operate(func(ctx context.Context, c *api.Client) (err error) {
		switch {
		case get[tree](d, ports, id) != nil:
			_, err = c.SetPort(ctx, r.fullName(nameOf(d, ports, id)), command)
		case get[tree](d, locations, id) != nil:
			r.excusePolls()
			_, err = c.SetLocation(ctx, r.fullName(nameOf(d, locations, id)), command)
		case get[tree](render(d, r.world.address, nil), hosts, id) != nil:
			r.excusePolls()
			_, err = c.SetHost(ctx, r.fullName(id), command)
		}
		return err
	})
}

// excusePolls lets cron locations leave the rest of a batch to their next poll.
func (r *run) excusePolls() {
	for _, in := range r.inputs {
		in.polled = false
	}
}

// owner returns the node that owns a host, or else the first node.
func (r *run) owner(host string) *cluster.Node {
	if s, err := r.cluster.Status(r.ctx); err == nil {
		if n := r.cluster.Node(cluster.Owner(s, r.fullName(host))); n != nil {
			return n
		}
	}
	return r.cluster.Nodes[0]
}

func (r *run) move(e event) error {
	// A rejected move is not a violation: the host may be stopped or changing owners.
	_, err := r.cluster.Move(r.ctx, r.fullName(e.At), "")
	r.logf("moved; error: %v", err)
	r.restarted = time.Now()
	return nil
}

func (r *run) drain(e event) error {
	if len(r.cluster.Nodes) == 1 {
		return nil
	}
	name := r.owner(e.At).Name
	if err := errors.Join(r.operate(setNode(name, api.NodeDrain)), r.operate(setNode(name, api.NodeResume))); err != nil {
		return err
	}
	return r.awaitNodes()
}

// restart shuts a node down cleanly and starts it again.
func (r *run) restart(e event) error {
	if r.diskFull {
		return nil
	}
	n := r.owner(e.At)
	began := time.Now()
	if err := n.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	if !await.Every(r.ctx, consumeEvery, commandWithin, func() bool { return n.PID() == 0 }) {
		return fmt.Errorf("%s still runs %v after SIGTERM", n.Name, commandWithin)
	}
	// Only a server that the scenario has paused may make a shutdown that slow.
	if took := time.Since(began); r.s.has("pause") && r.exceedsDrainTimeout(took) {
		r.logf("the shutdown took %v, so it may have cut off sends", took)
		r.drainExpired = time.Now()
	}
	defer func() { r.restarted = time.Now() }()
	return r.awaitNodes()
}

// exceedsDrainTimeout reports whether a duration is longer than the drain_timeout of any host.
func (r *run) exceedsDrainTimeout(d time.Duration) bool {
	all := get[tree](render(r.deployment(), r.world.address, nil), hosts)
	return slices.ContainsFunc(keys(all), func(host string) bool {
		limit, err := time.ParseDuration(text(all, host, "drain_timeout"))
		return err == nil && d > limit
	})
}

func (r *run) kill(e event) error {
	if r.diskFull {
		return nil
	}
	n := r.owner(e.At)
	pids, err := n.PIDs(map[string][]cluster.Part{"runtime": {cluster.Runtime}, "adapters": {cluster.Plugin}}[e.Part]...)
	if err != nil {
		return err
	}
	var victims []*os.Process // a handle stays with its process, even if the ID is reused
	for _, pid := range pids {
		if p, err := os.FindProcess(pid); err == nil {
			defer p.Release()
			victims = append(victims, p)
		}
	}
	struck := make(chan struct{})
	strike := sync.OnceFunc(func() {
		for _, p := range victims {
			_ = p.Kill()
		}
		close(struck)
	})
	r.awaitArrivals(e.After)
	if e.Step != "" {
		hook := func(command string) {
			if command == e.Step {
				strike()
			}
		}
		r.world.atStep.Store(&hook)
		select {
		case <-struck:
		case <-time.After(r.s.interval(600 * time.Millisecond)): // no message reached that step
		}
		r.world.atStep.Store(nil)
	}
	strike()
	if err := cluster.Gone(pids, commandWithin); err != nil {
		return err
	}
	if e.Part == "" && !await.Every(r.ctx, consumeEvery, commandWithin, func() bool { return n.PID() == 0 }) {
		return fmt.Errorf("%s still runs %v after SIGKILL", n.Name, commandWithin)
	}
	defer r.noteCrash(time.Time{})
	if d := r.nodeDisks[n.Name]; d != nil && e.Part == "" {
		if err := d.PowerCycle(); err != nil {
			return err
		}
	}
	if e.LosesContent {
		if err := os.RemoveAll(filepath.Join(n.Dir, "data", "kept")); err != nil {
			return err
		}
	}
	if e.Failover && e.Part == "" && len(r.cluster.Nodes) > 1 && get[tree](render(r.deployment(), r.world.address, nil), hosts, e.At) != nil {
		ctx, cancel := context.WithTimeout(r.ctx, commandWithin)
		defer cancel()
		if _, err := r.cluster.WaitStatus(ctx, "another node owns "+e.At, cluster.OwnedBy(r.fullName(e.At), n.Name)); err != nil {
			return err
		}
	}
	return r.awaitNodes()
}

// recoveryTime is how long after a crash a new input can still be affected by it. Messages are
// in flight before the runtime notices that an adapter is dead.
const recoveryTime = time.Second

// noteCrash records a crash at a given time, or now.
func (r *run) noteCrash(at time.Time) {
	if at.IsZero() {
		at = time.Now()
	}
	r.faults = append(r.faults, fault{until: at.Add(recoveryTime)})
	r.excusePolls()
}

func (r *run) filler() string { return filepath.Join(r.smallDisk, "filler") }

func (r *run) fillDisk(event) error {
	if r.smallDisk == "" || r.diskFull {
		return nil
	}
	r.diskFull = true
	r.faults = append(r.faults, fault{})
	r.excusePolls()
	if err := os.WriteFile(r.filler(), make([]byte, 64<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
		return fmt.Errorf("fill the disk: got %v, want ENOSPC", err)
	}
	return nil
}

func (r *run) freeDisk(event) error {
	if !r.diskFull {
		return nil
	}
	r.diskFull = false
	if err := os.Remove(r.filler()); err != nil {
		return err
	}
	err := r.awaitNodes()
	r.faults[slices.Index(r.faults, fault{})].until = time.Now().Add(recoveryTime)
	r.excusePolls()
	return err
}
