package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/api/apitypes"
)

const (
	// releaseShown is the number of items per location that are shown before the prompt.
	releaseShown = 50
	// releaseListers is the number of sources that are listed concurrently.
	releaseListers = 16
)

// The values of --as.
const (
	asNew       = "new"
	asDelivered = "delivered"
)

var releaseActions = map[string]string{asNew: api.LocationAsNew, asDelivered: api.LocationAsDelivered}

// locationRelease is the command line of `location release`.
type locationRelease struct {
	c             *cli
	as            string
	all, dry, yes bool
	stopped       stopTimeFlag
}

// stopTimeFlag is a time that must not be too early, because later items are sent without a check.
type stopTimeFlag struct{ timeFlag }

// Set implements pflag.Value. A time without seconds stands for the end of its minute.
func (f *stopTimeFlag) Set(text string) error {
	_, isTime := parseLocalTime(text)
	colons := strings.Count(text, ":")
	isDay := isTime && colons == 0
	if isTime && colons == 1 {
		text += ":59.999"
	}
	if isDay || f.timeFlag.Set(text) != nil {
		return fmt.Errorf("must be a date with a time, such as %q, or a duration such as 2h", "2026-03-29 14:05")
	}
	return nil
}

func (f *stopTimeFlag) time() time.Time { return time.Time(f.timeFlag) }

func newLocationReleaseCommand(c *cli) *cobra.Command {
	r := &locationRelease{c: c}
	cmd := &cobra.Command{
		Use:   "release [LOCATION...]",
		Short: "Release held locations",
		Long: `Release held locations. A location is held when Fairlead cannot tell which items at its source
have been delivered: after a restore, after a deployment changes how its items are identified, or
until start: new has skipped the old items. A release never removes an item that it has not sent.

After a restore, give the time at which the old cluster stopped. Items that arrived later are new.
The others are in doubt: each is checked at its destination, and if that is inconclusive, the
port's in_doubt setting decides. If you are unsure of the time, choose a later one.

For other holds, or if you know better, decide with --as:

  --as new        Send the items without a check. Queued messages and batches from
                  a backup are still in doubt.
  --as delivered  Do not send them. Items that the location keeps count as delivered, and
                  those that it would delete or move are suspended. With --stopped-at,
                  this applies only to the items that arrived until then.

Except with --as new, the command lists the items first. On a terminal it asks for confirmation;
in a script it continues. --dry-run only lists them.`,
		Example: `  fairlead location release --all --stopped-at "2026-03-29 14:05"
  fairlead location release supplier-orders --as new
  fairlead location release --all --as delivered --dry-run`,
		ValidArgsFunction: c.complete(locationNames),
		RunE:              r.run,
	}
	cmd.Flags().StringVar(&r.as, "as", "", "how to treat the items at the source: new or delivered")
	cmd.Flags().Var(&r.stopped, "stopped-at", "when the old cluster stopped, as a time or a duration ago (default: the time of the restore)")
	cmd.Flags().BoolVar(&r.all, "all", false, "release all held locations")
	cmd.Flags().BoolVar(&r.dry, "dry-run", false, "only list the items that would be affected")
	cmd.Flags().BoolVarP(&r.yes, "yes", "y", false, "do not ask for confirmation")
	must(cmd.RegisterFlagCompletionFunc("as", cobra.FixedCompletions([]string{"new", "delivered"}, cobra.ShellCompDirectiveNoFileComp)))
	return cmd
}

func (r *locationRelease) run(cmd *cobra.Command, names []string) error {
	switch {
	case r.as != "" && releaseActions[r.as] == "":
		return &usageError{errors.New("--as must be new or delivered")}
	case r.as == asNew && r.usesStopTime():
		return &usageError{errors.New("--as new ignores when items arrived; remove it or --stopped-at")}
	case r.all != (len(names) == 0):
		return &usageError{errors.New("specify either location names or --all")}
	}
	if err := r.askStopTime(cmd.Context()); err != nil {
		return err
	}
	if r.dry || r.as != asNew {
		var proceed bool
		var err error
		if names, proceed, err = r.review(cmd, names); err != nil || !proceed {
			return err
		}
	}
	return callNode(r.c, cmd, changeTimeout,
		func(ctx context.Context, n *api.Client) ([]api.LocationStatus, error) {
			return r.release(ctx, n, names)
		},
		func(p *page, released []api.LocationStatus) {
			for i := range released {
				p.linef(stateStyle(released[i].State), "%s", locationLine(&released[i]))
			}
		})
}

// usesStopTime reports whether the release depends on when the old cluster stopped.
func (r *locationRelease) usesStopTime() bool { return r.as == "" || !r.stopped.time().IsZero() }

func (r *locationRelease) askStopTime(ctx context.Context) error {
	decided := r.as != "" || !r.stopped.time().IsZero()
	if decided || r.yes || !r.c.canPrompt() {
		return nil
	}
	now := time.Now()
	question := fmt.Sprintf("When did the old cluster stop? Enter a time in %s, such as %s, or nothing if you are unsure: ", now.Format("MST"), now.Format("2006-01-02 15:04"))
	if err := r.show(nil, 0, question); err != nil {
		return err
	}
	answer, err := r.c.readAnswer(ctx)
	if err != nil || answer == "" {
		return err
	}
	if err := r.stopped.Set(answer); err != nil {
		return &usageError{fmt.Errorf("the answer %w", err)}
	}
	return nil
}

// review shows the affected items, and returns the locations to release.
func (r *locationRelease) review(cmd *cobra.Command, names []string) (_ []string, proceed bool, err error) {
	previews, err := r.preview(cmd, names)
	switch {
	case r.dry && err != nil, isBadRequest(err):
		return nil, false, err
	case r.dry:
		return nil, false, r.c.print(previews, func(p *page) { r.render(p, previews, api.MaxReleaseItems) })
	case r.c.canPrompt() && !r.yes && err != nil:
		return nil, false, fmt.Errorf("%w; nothing was released: use --yes to release without listing the items", err)
	case r.c.canPrompt() && !r.yes:
		return r.confirm(cmd, previews)
	}
	// Unlike `message discard`, this continues without --yes: released versions had no such flag.
	if err != nil {
		r.c.warnf("fairlead: %v", err)
	}
	if !r.yes && (err != nil || countItems(previews) > 0) {
		r.c.warnf("fairlead: releasing without confirmation, because there is no terminal; use --dry-run to check first")
	}
	return names, true, r.show(previews, api.MaxReleaseItems, "")
}

// confirm prompts until the user has approved the items that are currently at the sources.
func (r *locationRelease) confirm(cmd *cobra.Command, shown []api.ReleasePreview) (names []string, proceed bool, err error) {
	for i := range shown {
		names = append(names, shown[i].Location)
	}
	if len(names) == 0 {
		r.c.warnf("%s", r.noneHeld())
		return nil, false, nil
	}
	if r.as == "" { // items that arrive meanwhile are sent, so they need no further approval
		err := r.approve(cmd.Context(), shown, "Release "+plural(len(names), "location")+"? [y/N] ")
		return names, err == nil, err
	}
	for countItems(shown) > 0 {
		question := fmt.Sprintf("Treat %s as delivered, without sending? This cannot be undone. [y/N] ", plural(r.countUnsent(shown), "item"))
		if err := r.approve(cmd.Context(), shown, question); err != nil {
			return nil, false, err
		}
		now, err := r.preview(cmd, names)
		if err != nil {
			return nil, false, fmt.Errorf("%w; nothing was released", err)
		}
		if slices.EqualFunc(now, shown, func(a, b api.ReleasePreview) bool { return a.Digest == b.Digest }) {
			break
		}
		r.c.warnf("The items at the source have changed since they were listed.")
		shown = now
	}
	return names, true, nil
}

// approve returns an error unless the user agrees.
func (r *locationRelease) approve(ctx context.Context, shown []api.ReleasePreview, question string) error {
	if err := r.show(shown, releaseShown, question); err != nil {
		return err
	}
	answer, err := r.c.readAnswer(ctx)
	if err != nil {
		return fmt.Errorf("%w: nothing was released", err)
	}
	if answer = strings.ToLower(answer); answer != "y" && answer != "yes" {
		return errors.New("nothing was released") // a script must not continue as if it had been
	}
	return nil
}

// preview lists the sources of the named locations, or of all held ones. It returns the previews
// that succeeded even if others failed.
func (r *locationRelease) preview(cmd *cobra.Command, names []string) ([]api.ReleasePreview, error) {
	client, err := r.c.dial()
	if err != nil {
		return nil, err
	}
	defer client.Close()
	ctx, cancel := r.c.withTimeout(cmd, changeTimeout)
	defer cancel()
	all := len(names) == 0
	if names, err = namedOrAll(ctx, client, names); err != nil {
		return nil, err
	}
	results, errs := make([]*api.ReleasePreview, len(names)), make([]error, len(names))
	var listers errgroup.Group
	listers.SetLimit(releaseListers)
	for i, name := range names {
		listers.Go(func() error {
			if r.usesStopTime() {
				results[i], errs[i] = client.PlanRelease(ctx, name, r.stopped.time())
			} else {
				results[i], errs[i] = client.PreviewRelease(ctx, name)
			}
			return nil
		})
	}
	_ = listers.Wait() // the errors are in errs
	previews := []api.ReleasePreview{}
	for i := range names {
		if isBadRequest(errs[i]) { // the same for all locations
			return nil, errs[i]
		}
		if errs[i] == nil {
			previews = append(previews, *results[i])
		} else if all && isNotHeld(errs[i]) {
			errs[i] = nil
		}
	}
	return previews, errors.Join(errs...)
}

// show writes the previews to standard error, which leaves standard output to the result.
func (r *locationRelease) show(previews []api.ReleasePreview, limit int, question string) error {
	p := r.c.newPage()
	if len(previews) > 0 {
		r.render(p, previews, limit)
	}
	p.WriteString(question)
	_, err := r.c.stderr().Write(p.Bytes())
	return err
}

func countItems(previews []api.ReleasePreview) (n int) {
	for i := range previews {
		n += previews[i].Count
	}
	return n
}

// namedOrAll returns names, or the names of all locations if it is empty.
func namedOrAll(ctx context.Context, n *api.Client, names []string) ([]string, error) {
	if len(names) > 0 {
		return names, nil
	}
	locations, err := n.Locations(ctx)
	for i := range locations {
		names = append(names, locations[i].Name)
	}
	return names, err
}

func isNotHeld(err error) bool {
	var p *api.Problem
	return errors.As(err, &p) && p.Type == api.TypeConflict
}

func isBadRequest(err error) bool {
	p, ok := errors.AsType[*api.Problem](err)
	return ok && p.Status == http.StatusBadRequest
}

// release releases the named locations, or all that are held.
func (r *locationRelease) release(ctx context.Context, n *api.Client, names []string) ([]api.LocationStatus, error) {
	all := len(names) == 0
	names, err := namedOrAll(ctx, n, names)
	if err != nil {
		return nil, err
	}
	released := []api.LocationStatus{}
	for _, name := range names {
		l, err := r.releaseOne(ctx, n, name)
		if all && isNotHeld(err) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		released = append(released, *l)
	}
	return released, nil
}

func (r *locationRelease) releaseOne(ctx context.Context, n *api.Client, name string) (*api.LocationStatus, error) {
	if r.usesStopTime() {
		return n.Release(ctx, name, apitypes.ReleaseRequest{StoppedAt: r.stopped.time(), Delivered: r.as == asDelivered})
	}
	return n.SetLocation(ctx, name, releaseActions[r.as])
}
