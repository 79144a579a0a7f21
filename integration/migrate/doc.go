// Package migrate tests a migration from BizTalk as a user performs it. The tests import bindings
// and MSI packages, and run the resulting deployments with the built programs.
package migrate
