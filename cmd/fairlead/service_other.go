//go:build !windows

package main

import "context"

// underServiceManager runs the command. Service managers need no special handling on this platform.
func underServiceManager(ctx context.Context, env environment, command func(context.Context, environment) int) int {
	return command(ctx, env)
}
