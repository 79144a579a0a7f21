//go:build !windows

package main

import "context"

const (
	// packagedNodeFile is the node file that packages install. Its data directory and socket have
	// their own default paths.
	packagedNodeFile = "/etc/fairlead/node.yaml"

	restartService = "systemctl restart fairlead"
	stopService    = "systemctl stop fairlead"
)

// underServiceManager runs the command. Service managers need no special handling on this platform.
func underServiceManager(ctx context.Context, env environment, command func(context.Context, environment) int) int {
	return command(ctx, env)
}
