// Package testkit groups the helpers and runners of Fairlead's own tests.
//
// The rule for its packages: only tests import them. Adapters' tests do so too, so only testcluster
// may import the runtime.
package testkit
