package objects

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/pause"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

const (
	// A port checks its permissions more often while one is missing, so that the alert clears soon.
	checkPermissionsEvery = time.Hour
	recheckDeniedEvery    = 5 * time.Minute
	recheckFailedEvery    = 30 * time.Second
	permissionsTimeout    = time.Minute
	leasePoll             = 250 * time.Millisecond
)

// Permissions has a service's names for the permissions that a port needs.
type Permissions struct {
	Stat, Parts, Uploads, Abort string
	// Write is checked with a part for an upload that does not exist. It must be empty if the service
	// would store that part.
	Write string
}

func isDenied(err error) bool { return errors.Is(err, fs.ErrPermission) }

// StartSink is like [Service.NewSink], but the sink also raises an alert while it lacks a permission.
// Sending may work without them, so they would otherwise be missed only after a failure.
func (s Service) StartSink(ctx context.Context, p Port, store Store, env sdk.Env) sdk.Sink {
	opened := s.NewSink(p, store, env)
	if k, stages := opened.(*sink); stages && !env.Examining {
		ctx, k.stopWatching = context.WithCancel(context.WithoutCancel(ctx))
		warn := func(text string) { env.WarnAbout("permissions", text) }
		k.watching.Go(func() { k.watchPermissions(ctx, warn) })
	}
	return opened
}

func (k *sink) watchPermissions(ctx context.Context, warn func(string)) {
	for sdk.CheckLease(ctx) != nil { // a port opens before its first lease
		if !pause.For(ctx, leasePoll) {
			return
		}
	}
	for {
		missing, err := k.missingPermissions(ctx)
		if err == nil { // sends report an outage themselves
			warn(k.describeMissing(missing))
		}
		wait := checkPermissionsEvery
		if err != nil {
			wait = recheckFailedEvery
		} else if len(missing) > 0 {
			wait = recheckDeniedEvery
		}
		if !pause.For(ctx, wait) {
			return
		}
	}
}

// permissionCheck is a request that changes nothing, and the permission that it needs.
type permissionCheck struct {
	permission string
	request    func() error
}

// permissionChecks returns requests about an object and an upload that do not exist.
func (k *sink) permissionChecks(ctx context.Context) []permissionCheck {
	names := k.service.Permissions
	u := Upload{Key: markerPrefix(files.Fixed(k.Directory), "check") + "part"}
	if !k.service.DiscardsUploads { // otherwise, markers have no ID
		u.ID = "none"
	}
	checks := []permissionCheck{{names.Uploads, func() error { return k.store.Uploads(ctx, u.Key, func(Upload) {}) }}}
	if k.Directory.Varies() { // permissions on objects may cover only the messages' own directories
		return checks
	}
	if names.Write != "" {
		checks = append(checks, permissionCheck{names.Write, func() error {
			_, err := k.store.PutPart(ctx, u, 1, nil)
			return ignoreServerError(err)
		}})
	}
	return append(checks,
		permissionCheck{names.Stat, func() error {
			_, err := k.store.Stat(ctx, u.Key)
			return err
		}},
		permissionCheck{names.Parts, func() error {
			_, err := k.store.Parts(ctx, u)
			return ignoreServerError(err)
		}},
		permissionCheck{names.Abort, func() error { return ignoreServerError(k.store.Abort(ctx, u)) }},
	)
}

// ignoreServerError allows for servers that fail on an upload ID that they have not issued.
func ignoreServerError(err error) error {
	if isServerError(err) {
		return nil
	}
	return err
}

func (k *sink) missingPermissions(ctx context.Context) (missing []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, permissionsTimeout)
	defer cancel()
	for _, check := range k.permissionChecks(ctx) {
		switch err := check.request(); {
		case isDenied(err):
			missing = append(missing, check.permission)
		case sdk.IsDisconnected(outage(err)):
			return nil, err
		}
	}
	return slices.Compact(missing), nil
}

func (k *sink) preventsSending(missing []string) bool {
	write := k.service.Permissions.Write
	return write != "" && slices.Contains(missing, write)
}

// describeMissing names the missing permissions and their effect, or returns "".
func (k *sink) describeMissing(missing []string) string {
	if len(missing) == 0 {
		return ""
	}
	names := strings.Join(missing, ", ")
	if k.preventsSending(missing) {
		return fmt.Sprintf("the credentials lack permissions (%s), so the port cannot send; grant them", names)
	}
	return fmt.Sprintf("the credentials lack permissions (%s), so a failure can leave a message waiting or in doubt, and incomplete uploads can pile up; "+
		"grant them, or set write_only: true for at-least-once delivery", names)
}
