package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/fairlead-io/fairlead/runtime/api"
)

const (
	// releaseShown is the number of items per location that are shown before the prompt.
	releaseShown = 50
	// releaseListers is the number of sources that are listed concurrently.
	releaseListers = 16
)

// locationRelease is the command line of `location release`.
type locationRelease struct {
	c             *cli
	as            string
	all, dry, yes bool
}

func newLocationReleaseCommand(c *cli) *cobra.Command {
	r := &locationRelease{c: c}
	cmd := &cobra.Command{
		Use:   "release [LOCATION...]",
		Short: "Release held locations",
		Long: `Release held locations. A location is held when Fairlead cannot tell which items at its source
have been delivered: after a restore, after a deployment changes how its items are identified, or
until start: new has skipped the old items. Decide how to treat the unknown items:

  --as new        Send them. Use this if none of them has been delivered, or if
                  delivered items are gone from the source.
  --as delivered  Do not send them. They are deleted, moved or kept, as after a delivery.
                  A location held by start: new always keeps them.
                  Items that arrive later are sent.

Treating items as delivered cannot be undone, so the command lists them first. On a terminal it
asks for confirmation; in a script it continues. --dry-run only lists them.`,
		Example: `  fairlead location release supplier-orders --as new
  fairlead location release --all --as delivered --dry-run`,
		ValidArgsFunction: c.complete(locationNames),
		RunE:              r.run,
	}
	cmd.Flags().StringVar(&r.as, "as", "", "how to treat the items at the source: new or delivered")
	cmd.Flags().BoolVar(&r.all, "all", false, "release all held locations")
	cmd.Flags().BoolVar(&r.dry, "dry-run", false, "only list the items that would be affected")
	cmd.Flags().BoolVarP(&r.yes, "yes", "y", false, "do not ask for confirmation")
	must(cmd.RegisterFlagCompletionFunc("as", cobra.FixedCompletions([]string{"new", "delivered"}, cobra.ShellCompDirectiveNoFileComp)))
	return cmd
}

func (r *locationRelease) run(cmd *cobra.Command, names []string) error {
	action := map[string]string{"new": api.LocationAsNew, "delivered": api.LocationAsDelivered}[r.as]
	switch {
	case action == "":
		return &usageError{errors.New("specify --as new or --as delivered")}
	case r.all != (len(names) == 0):
		return &usageError{errors.New("specify either location names or --all")}
	}
	if r.dry || action == api.LocationAsDelivered {
		var proceed bool
		var err error
		if names, proceed, err = r.review(cmd, names); err != nil || !proceed {
			return err
		}
	}
	return callNode(r.c, cmd, changeTimeout,
		func(ctx context.Context, n *api.Client) ([]api.LocationStatus, error) {
			return release(ctx, n, names, action)
		},
		func(p *page, released []api.LocationStatus) {
			for i := range released {
				p.linef(stateStyle(released[i].State), "%s", locationLine(&released[i]))
			}
		})
}

// review shows the affected items, and returns the locations to release.
func (r *locationRelease) review(cmd *cobra.Command, names []string) (_ []string, proceed bool, err error) {
	previews, err := r.preview(cmd, names)
	switch {
	case r.dry && err != nil:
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
		r.c.warnf("No locations are held")
		return nil, false, nil
	}
	for countItems(shown) > 0 {
		question := fmt.Sprintf("Treat %s as delivered, without sending? This cannot be undone. [y/N] ", plural(countItems(shown), "item"))
		if err := r.show(shown, releaseShown, question); err != nil {
			return nil, false, err
		}
		answer, err := r.c.readAnswer(cmd.Context())
		if err != nil {
			return nil, false, fmt.Errorf("%w: nothing was released", err)
		}
		if answer = strings.ToLower(answer); answer != "y" && answer != "yes" {
			return nil, false, errors.New("nothing was released") // a script must not continue as if it had been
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
			results[i], errs[i] = client.PreviewRelease(ctx, name)
			return nil
		})
	}
	_ = listers.Wait() // the errors are in errs
	previews := []api.ReleasePreview{}
	for i := range names {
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

func (r *locationRelease) render(p *page, previews []api.ReleasePreview, limit int) {
	if len(previews) == 0 {
		p.linef(plain, "No locations are held")
	}
	for _, v := range previews {
		title := fmt.Sprintf("%s: %s to send", v.Location, plural(v.Count, "item"))
		if r.as == "delivered" {
			title = fmt.Sprintf("%s: %s to treat as delivered, %d of them to delete or move", v.Location, plural(v.Count, "item"), v.Removed)
		}
		var rows [][]cell
		for _, item := range v.Items[:min(len(v.Items), limit)] {
			size, after := "", cell{"deleted or moved", warn}
			if item.Size >= 0 {
				size = formatBytes(item.Size)
			}
			if item.Kept {
				after = cell{text: "kept"}
			}
			rows = append(rows, []cell{{text: item.Name}, {text: size}, after})
		}
		p.section(title, []string{"ITEM", "SIZE", "AT-SOURCE"}, rows)
		if more := v.Count - len(rows); more > 0 {
			p.linef(dim, "and %d more; --dry-run lists up to %d", more, api.MaxReleaseItems)
		}
		for _, left := range v.LeftOut {
			p.linef(warn, "Not included, and sent when ready: %s such as %s (%s)", plural(left.Count, "file"), strings.Join(left.Names, ", "), left.Reason)
		}
	}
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

// release releases the named locations, or all that are held.
func release(ctx context.Context, n *api.Client, names []string, action string) ([]api.LocationStatus, error) {
	all := len(names) == 0
	names, err := namedOrAll(ctx, n, names)
	if err != nil {
		return nil, err
	}
	released := []api.LocationStatus{}
	for _, name := range names {
		l, err := n.SetLocation(ctx, name, action)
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
