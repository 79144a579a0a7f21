package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/fairlead-io/fairlead/plugins/smb/internal/dfs"
	"github.com/fairlead-io/fairlead/sdk"
)

// maxReferrals limits the referrals that are followed for one path, because links can form a loop.
const maxReferrals = 16

var errReferralLoop = fmt.Errorf("more than %d DFS referrals; check the namespace for links that refer to each other", maxReferrals)

// place is a path on a mounted share.
type place struct {
	*share
	path dfs.Path
}

// locate returns the place of a name in the configured share, according to the known referrals.
func (m *mounts) locate(ctx context.Context, name string) (place, error) {
	r := resolver{mounts: m}
	at, err := r.resolve(ctx, m.pathOf(name))
	return at, unreachable(err)
}

// unreachable marks an error that occurred before the request for a file was sent. It flattens err,
// whose causes say nothing about the file.
func unreachable(err error) error {
	if err == nil {
		return nil
	}
	return sdk.Disconnected(errors.New(err.Error()))
}

// resolver resolves one path.
type resolver struct {
	*mounts
	followed int
}

func (r *resolver) resolve(ctx context.Context, p dfs.Path) (place, error) {
	if referral, ok := r.cached(ctx, p); ok {
		return r.follow(ctx, referral, p)
	}
	s, err := r.mount(ctx, p)
	if code := statusOf(err); code != noSuchShare && code != notCovered {
		return place{s, p}, err
	}
	// A domain-based namespace is not a share on the domain controller.
	referral, referralErr := r.referral(ctx, p.Root())
	if errors.Is(referralErr, dfs.ErrNoReferral) {
		return place{}, err
	}
	if referralErr != nil {
		return place{}, fmt.Errorf("%w; get a DFS referral for %s: %w", err, p.Root(), referralErr)
	}
	r.referrals.Store(referral)
	return r.follow(ctx, referral, p)
}

// cached returns the referral that covers p, and refreshes it first if its TTL has passed.
func (r *resolver) cached(ctx context.Context, p dfs.Path) (dfs.Referral, bool) {
	old, refresh, ok := r.referrals.Lookup(p)
	if !refresh {
		return old, ok
	}
	limited, cancel := r.attempt(ctx)
	defer cancel()
	switch fresh, err := r.referral(limited, old.Prefix); {
	case err == nil && len(fresh.Prefix) == len(old.Prefix):
		r.referrals.Store(fresh)
	case err == nil, errors.Is(err, dfs.ErrNoReferral):
		r.referrals.Remove(old.Prefix)
	default:
		r.log.Warn("cannot refresh a DFS referral; using the cached one", "path", old.Prefix.String(), "error", err)
	}
	referral, _, ok := r.referrals.Lookup(p)
	return referral, ok
}

// follow resolves p on the first target that can be reached.
func (r *resolver) follow(ctx context.Context, referral dfs.Referral, p dfs.Path) (place, error) {
	if r.followed++; r.followed > maxReferrals {
		return place{}, errReferralLoop
	}
	var failures []string
	for i, target := range referral.Targets {
		limited, cancel := ctx, context.CancelFunc(func() {})
		if i < len(referral.Targets)-1 {
			limited, cancel = r.attempt(ctx)
		}
		at, err := r.resolve(limited, slices.Concat(target, p[len(referral.Prefix):]))
		cancel()
		if err == nil {
			if previous := r.referrals.Activate(referral.Prefix, target); previous != nil {
				r.log.Warn("switched to another DFS target; files that have not replicated yet can be delayed or duplicated",
					"path", referral.Prefix.String(), "from", previous.String(), "to", target.String())
			}
			return at, nil
		}
		if errors.Is(err, errReferralLoop) {
			r.referrals.Expire(referral.Prefix)
			return place{}, err
		}
		failures = append(failures, err.Error())
	}
	r.referrals.Expire(referral.Prefix) // an administrator may have replaced the targets
	return place{}, fmt.Errorf("no target of DFS folder %s is reachable: %s", referral.Prefix, strings.Join(failures, "; "))
}

// mayBeBehindLink reports whether an error can mean that the path leads through a DFS link. Windows
// says so. Samba reports a missing path, because the library does not flag its requests as DFS.
func (at place) mayBeBehindLink(err error) bool {
	return statusOf(err) == notCovered || errors.Is(err, fs.ErrNotExist) && at.isNamespace()
}

// learnLink caches the referral for a path that failed with cause. It returns nil if the operation
// should be repeated, and otherwise the error to report.
func (m *mounts) learnLink(ctx context.Context, at place, cause error) error {
	referral, err := m.referral(ctx, at.path)
	switch {
	case err == nil && len(referral.Prefix) > len(at.path.Root()):
		m.referrals.Store(referral)
		return nil
	case err == nil, errors.Is(err, dfs.ErrNoReferral):
		return cause
	case statusOf(cause) != notCovered && (statusOf(err) == accessDenied || errors.Is(err, errors.ErrUnsupported)):
		return cause // files directly in the namespace's share remain usable without referrals
	}
	return unreachable(fmt.Errorf("get a DFS referral for %s: %w", at.path, explain(err)))
}
