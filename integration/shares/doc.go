// Package shares tests the file adapter on real NFS 4.2, NFS 3 and SMB 3 mounts with default options.
// Each test runs in a guest of internal/testkit/guest, where each node and the partner has its own client.
//
// The conformance checks, the crash points and the eager consumer also run on these mounts. They are
// beside their helpers in plugins/file, integration/crash and integration/adapters, and end in OnShares.
//
// The tests need root, `make` and `integration/servers/install guest`.
package shares
