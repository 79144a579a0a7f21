// Package redeploy repeatedly changes the deployment under traffic and checks that every item is
// delivered exactly once.
//
// The test randomly changes servers, names, hosts, groups, windows, patterns and ports, and
// rolls back to earlier deployments, while it kills owners and moves hosts. It handles suspended
// messages as an operator would. It uses the demo's servers, in the test process.
//
// Run `make` first to build the binaries. FAIRLEAD_SEED reproduces a run's random choices, and
// FAIRLEAD_DEPLOYMENTS sets the number of deployments.
package redeploy
