package devmode

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/localpath"
	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
)

// Unpin is the override that removes an application's pinned adapters.
const Unpin = "adapters={}"

// reloader deploys the files when they change.
type reloader struct {
	Session
	// seen is the checksum of the latest read, and tried that of the latest deployment.
	seen, tried string
	// running is the name of the deployed application, or empty.
	running string
	inboxes []string
	// failed means that the latest deployment was refused.
	failed bool
	// builds has the checksums of the node's adapters, the errors of unusable ones, and the names of
	// those that are not loaded yet. It is nil until they are first listed.
	builds map[string]bool
}

// reportRebuilt prints the adapters that the node has loaded or refused since the previous call.
func (r *reloader) reportRebuilt(ctx context.Context) {
	adapters, err := r.LoadedAdapters(ctx)
	if err != nil {
		return
	}
	builds := map[string]bool{}
	for _, a := range adapters {
		if a.Error != "" {
			builds[a.Error] = true
			if !r.builds[a.Error] {
				r.Print.printf(Error, "this build cannot be used: %s", a.Error)
			}
			continue
		}
		if a.SHA256 == "" {
			builds[a.Name] = true
			continue
		}
		builds[a.SHA256] = true
		if r.builds == nil || r.builds[a.SHA256] || r.builds[a.Name] {
			continue
		}
		r.Print.printf(Reloaded, "adapter %s %s (%.12s)", a.Name, a.Version, a.SHA256)
		if r.failed {
			r.tried = "" // the new build may accept the files
		}
	}
	r.builds = builds
}

func (r *reloader) check(ctx context.Context) {
	secrets, err := r.Client.Secrets(ctx) // a new secret can make the files valid
	if err != nil {
		return
	}
	_, request, err := r.read()
	h := sha256.New()
	fmt.Fprintf(h, "%v %v %q", secrets, err, request.Source)
	for _, path := range slices.Sorted(maps.Keys(request.files)) {
		fmt.Fprintf(h, "%q %x", path, sha256.Sum256(request.files[path]))
	}
	sum := string(h.Sum(nil))
	stable := r.seen == "" || r.seen == sum // an editor may still be writing
	if r.seen = sum; !stable || sum == r.tried {
		return
	}
	if r.tried = sum; err == nil {
		err = r.deploy(ctx)
	}
	r.failed = err != nil
	if r.failed && !errors.Is(ctx.Err(), context.Canceled) {
		r.reportFailure(err)
	}
}

type snapshot struct {
	api.DeployRequest
	files map[string][]byte
}

func (r *reloader) read(set ...string) (*config.Merged, snapshot, error) {
	m, err := r.Load(set...)
	if err != nil {
		return nil, snapshot{}, err
	}
	files, err := config.ReadStepFiles(m.Name, m.Data, m.Files())
	if found, ok := errors.AsType[config.Findings](err); ok {
		err = m.Place(found)
	}
	return m, snapshot{api.DeployRequest{Name: m.Name, Source: string(m.Data), Files: api.StepFiles(files).OrNil()}, files}, err
}

func (r *reloader) deploy(ctx context.Context) error {
	m, request, err := r.read()
	if err != nil {
		return err
	}
	var unpin []string
	if len(config.PinsIn(m.Name, m.Data)) > 0 { // no local build would match
		unpin = []string{Unpin}
		if m, request, err = r.read(unpin...); err != nil {
			return err
		}
		if r.running == "" {
			r.Print.printf(Warning, "dev ignores the pinned checksums, and runs the adapters on this machine")
		}
	}
	var inboxes []string
	// Without adapters, paths stay relative. If the files are invalid, the node has better errors.
	if d, err := config.ParseDeployment(m.Name, m.Data, config.Facts{}); err == nil {
		var set []string
		if inboxes, set, err = r.prepareDirectories(d); err != nil {
			return err
		}
		if faster, again, err := r.read(slices.Concat(unpin, set)...); err == nil { // fails if a variable supplies a whole schedule
			m, request = faster, again
		}
		if err := retry(ctx, func() error { return r.removePrevious(ctx, d.ApplicationName()) }); err != nil {
			return err
		}
	}
	request.AllowUnusedRoutes = m.BypassesRoutes()
	var reply *api.DeployReply
	if err := retry(ctx, func() error { reply, err = r.Client.Deploy(ctx, request.DeployRequest); return err }); err != nil {
		if p, ok := errors.AsType[*api.Problem](err); ok {
			p.Findings = m.PlaceTexts(p.Findings)
		}
		return err
	}
	reply.Warnings = m.PlaceTexts(reply.Warnings)
	r.reportSuccess(config.ApplicationIn(m.Name, m.Data), reply, inboxes)
	return nil
}

// removePrevious removes the application under its old name, and those of earlier runs. They would
// compete for the same files.
func (r *reloader) removePrevious(ctx context.Context, application string) error {
	all, err := r.Client.Applications(ctx)
	if err != nil {
		return err
	}
	running := r.running
	for _, a := range all {
		if a.Name == application || running != "" && a.Name != running {
			continue
		}
		if _, err := r.Client.RemoveApplication(ctx, a.Name, api.RemoveApplicationRequest{}); err != nil {
			return fmt.Errorf("remove the previous application %s: %w", a.Name, err)
		}
		r.running = ""
	}
	return nil
}

// prepareDirectories creates the relative directories of file endpoints. It returns those that are
// read, and the overrides that poll them often.
func (r *reloader) prepareDirectories(d *config.Deployment) (inboxes, set []string, err error) {
	create := func(adapter string, endpoint map[string]any) string {
		dir, _ := endpoint["directory"].(string)
		if fixed, _, varies := strings.Cut(dir, "{{"); varies {
			dir = filepath.Dir(fixed)
		}
		if adapter != "file" || !filepath.IsLocal(dir) || strings.Contains(dir, "${") {
			return ""
		}
		if localpath.StartsWithTilde(dir) {
			err = errors.Join(err, fmt.Errorf("directory %s: ~ is not expanded to your home directory; use an absolute path, or one relative to the application", dir))
			return ""
		}
		dir = filepath.Join(r.Dir, dir)
		err = errors.Join(err, os.MkdirAll(dir, 0o777))
		return dir
	}
	for _, p := range d.SendPorts {
		create(p.Adapter, p.Endpoint)
	}
	for _, name := range slices.Sorted(maps.Keys(d.ReceiveLocations)) {
		l := d.ReceiveLocations[name]
		dir := create(l.Adapter, l.Endpoint)
		if dir == filepath.Clean(r.Dir) {
			return nil, nil, fmt.Errorf("receive location %s would pick up the application's own files; use a subdirectory such as in", name)
		}
		if dir != "" && l.Enabled && l.Schedule.Cron == "" {
			inbox := fmt.Sprintf("%s: drop files into %s%c", name, dir, filepath.Separator)
			if shortensWait(l) {
				inbox += fmt.Sprintf(" (dev waits %v for a file's writer instead of 30s)", writePause)
				set = append(set, fmt.Sprintf("receive_locations.%s.endpoint.max_write_pause=%s", name, writePause))
			}
			inboxes = append(inboxes, inbox)
			set = append(set, fmt.Sprintf("receive_locations.%s.schedule.every=%s", name, interval))
		}
	}
	return inboxes, set, err
}

// writePause replaces the default of max_write_pause, so that a dropped file arrives promptly.
const writePause = 2 * time.Second

// shortensWait reports whether a location gets writePause. On macOS, an open file cannot be detected,
// so only the full wait protects a slow copy.
func shortensWait(l config.ReceiveLocation) bool {
	isSet := func(property string) bool { return l.Endpoint[property] != nil }
	return runtime.GOOS != "darwin" && !slices.ContainsFunc([]string{"stable_for", "max_write_pause", "done_file"}, isSet)
}

func (r *reloader) reportSuccess(application string, reply *api.DeployReply, inboxes []string) {
	for _, text := range slices.Concat(reply.Warnings, reply.Effects, reply.Pending) {
		r.Print.printf(Warning, "%s", strings.Replace(text, " warning:", "", 1))
	}
	switch {
	case r.running == "":
		r.Print.printf(Deployed, "application %s", application)
	case len(reply.Differences) == 0:
		r.Print.printf(Deployed, "no changes")
	default:
		for _, text := range reply.Differences {
			r.Print.printf(Deployed, "%s", text)
		}
	}
	for _, text := range inboxes {
		if !slices.Contains(r.inboxes, text) {
			r.Print.printf(Watching, "%s", text)
		}
	}
	r.running, r.inboxes = application, inboxes
}

func (r *reloader) reportFailure(err error) {
	lines := strings.Split(err.Error(), "\n")
	if p, ok := errors.AsType[*api.Problem](err); ok && len(p.Findings) > 0 {
		lines = p.Findings
	}
	for _, text := range lines {
		r.Print.printf(Error, "%s", text)
	}
	if r.running == "" {
		r.Print.printf(Warning, "Nothing is deployed. Waiting for a change.")
		if p, ok := errors.AsType[*api.Problem](err); ok && p.Status == http.StatusConflict {
			r.Print.printf(Warning, "If an earlier run left messages, run its configuration again to deliver them, or stop dev and delete %s to discard them.", filepath.Join(r.Dir, stateDir))
		}
	} else {
		r.Print.printf(Warning, "The previous version keeps running.")
	}
}
