package main

import (
	"errors"
	"slices"
	"strings"
)

// core lists the trees whose short tests the gate repeats under the race detector.
var core = []string{"runtime/ledger", "runtime/ownership", "runtime/exchange", "runtime/handler", "sdk"}

// gateTests lists the long tests that the gate runs. A name includes its subtests.
// The servers that they need are in the Makefile's GATE_SERVERS.
var gateTests = []test{
	// No short test falls between the quick pass and the gate.
	{"internal/testkit/testrun", "TestQuickPassAndGateRunEachShortTestOnce"},

	// Crash points.
	{"integration/crash", "TestNodeCrashAtAnyStepDeliversOnce/ftp_to_queue"},
	{"integration/crash", "TestNodeCrashAtAnyStepDeliversOnce/queue_to_file"},
	{"integration/crash", "TestNodeCrashAtAnyStepDeliversOnce/file_to_ftp"},
	{"integration/crash", "TestHandlerCrashAtAnyStepDeliversOnce/ftp_to_file,_delivery"},

	// Power cuts: one test for each sync.
	{"internal/testkit/disks", "TestCutLosesOnlyWhatWasNotSynced"},
	{"internal/testkit/disks", "TestOtherFileSystemsAreRefused"},
	{"internal/lib/durable", "TestWritesSurviveAPowerCut"},
	{"runtime/kept", "TestEachChangeSurvivesAPowerCut"},
	{"runtime/internal/bincopy", "TestPushedProgramSurvivesAPowerCut"},
	{"runtime/tracking", "TestPowerCutAfterCloseLosesNothing"},
	{"runtime/tracking", "TestStepsAreSyncedInTheBackground"},
	{"plugins/as2", "TestProofSurvivesAPowerCut"},
	{"plugins/sql/internal/database", "TestSQLiteCommitSurvivesAPowerCut"},
	{"integration/crash", "TestPowerCutAfterTheLastMessageLosesNothing/ext4/file_to_file"},
	{"integration/crash", "TestPowerCutAfterTheLastMessageLosesNothing/ext4/file_to_sftp"},
	{"integration/crash", "TestPowerCutAfterTheLastMessageLosesNothing/xfs/file_to_smb"},
	{"integration/crash", "TestPowerCutAtAnyStepDeliversOnce/xfs/file_to_file"},
	{"integration/crash", "TestCommandsSurviveAPowerCut/xfs"},
	{"integration/crash", "TestQueuedMessageSurvivesAPowerCut/xfs"},

	// Sick disks and expired credentials.
	{"integration/queues", "TestDamagedBatchIsReadFromAnotherReplica"},
	{"cmd/fairlead", "TestTokenRenewsExpiredCertificateInPlace"},
	{"runtime/node", "TestCAAndConsoleCertificateAlertUntilReplaced"},

	// One real server per protocol. The short tests have NATS and SQLite.
	{"plugins/ftp", "TestInteropReceive/servers/vsftpd_explicit"},
	{"plugins/ftp", "TestInteropSendAndProbe/servers/vsftpd_explicit"},
	{"plugins/sftp", "TestOpenSSH"},
	{"plugins/smb", "TestSourceConformance"},
	{"plugins/smb", "TestSinkConformance"},
	{"plugins/s3", "TestSeaweedFS/conformance"},
	{"plugins/azureblob", "TestAzurite/conformance"},
	{"plugins/pop3", "TestDovecot"},
	{"plugins/imap", "TestDovecot"},
	{"plugins/smtp", "TestEximAcceptsEmails"},
	{"plugins/queue", "TestRabbitMQ/amqp_receives"},
	{"plugins/queue", "TestRabbitMQ/amqp_sends"},
	{"plugins/queue", "TestRabbitMQ/amqp1_receives"},
	{"plugins/queue", "TestRabbitMQ/amqp1_sends"},
	{"integration/brokers", "TestKafkaRoundTrip"},
	{"integration/brokers", "TestArtemisRoundTrip"},
	{"plugins/sql/internal/receive", "TestConformance/postgres"},
	{"plugins/sql/internal/receive", "TestConformance/mariadb"},
	{"plugins/sql/internal/send", "TestSinkConformance/postgres"},
	{"plugins/sql/internal/send", "TestSinkConformance/mariadb"},
	{"plugins/http/internal/poll", "TestNginx"},
	{"plugins/http/internal/send", "TestNginx"},
	{"integration/listeners", "TestAS2Lib"},
	{"plugins/mllp", "TestLabBehindNginx"},
	{"integration/listeners", "TestListenerWaitsForItsPortAndFinishesUploads"},

	// Compatibility with every release.
	{"integration/compat", "TestAdapterKeys"},
	{"integration/compat", "TestAPICheckRefusesUnlistedExportsUnderRuntime"},
	{"integration/compat", "TestEveryAdapterLinksGoPlugin"},
	{"integration/upgrade", "TestStoredDataOfEveryReleaseOpensIntact"},
	{"integration/regression", "TestMainDeliversWhatTheReleasesDid"},
	{"integration/regression", "TestEveryExampleRunsOrSaysWhyNot"},
	{"integration/regression", "TestReleasedExamplesValidateOnMain"},
	{"integration/regression", "TestRecipesWithoutStandInsPassTheirOwnTestsOnMain"},

	// The README and the manual.
	{"configs/schema", "TestAdapterReferencesAreCurrent"},
	{"integration/develop", "TestTheReadmesFirstFlow"},
	{"integration/manual", "TestCommandLinesUseRealCommandsAndFlags"},
	{"integration/manual", "TestExampleDeploymentsValidate"},
	{"integration/manual", "TestRelativeLinksResolve"},
	{"integration/manual", "TestDocsPathsInSourceExist"},
	{"integration/manual", "TestIndexListsEveryPage"},

	// A failover, a partition and an upgrade.
	{"integration/queues", "TestTheEmbeddedQueueDeliversOnceAcrossNodeKills"},
	{"integration/netns", "TestFiveNodesSurviveFaults/owner/it_is_cut_off_from_the_nodes_but_not_from_the_server"},
	{"integration/netns", "TestFiveNodesSurviveFaults/leader_is_cut_off"},
	{"integration/netns", "TestFiveNodesSurviveFaults/verdict"},
	{"integration/upgrade", "TestRollingUpgradeWithApplicationsAndBatches/0.7.0"},
	{"integration/upgrade", "TestUpgradeWithoutANewLedgerVersion/0.7.0"},
}

// gatePass runs the tests that a change must pass in addition to the quick pass.
func gatePass(r *runner, all packages) error {
	inCore := func(p pkg) bool {
		return slices.ContainsFunc(core, func(tree string) bool { return within(p.dir(), tree) })
	}
	_, rest := splitShort(all, slowTests())
	return errors.Join(
		r.run(rest),
		r.run(job{name: "race", dirs: all.filter(inCore).dirs(), race: true, flags: []string{"-short"}}),
		r.require(job{name: "gate"}, gateTests),
	)
}

// require runs the listed tests, and fails those that are missing or skipped.
func (r *runner) require(j job, tests []test) error {
	err := r.run(j.only(tests))
	for _, listed := range tests {
		if _, ok := r.results.tests[listed]; !ok {
			r.results.add(listed, result{outcome: failed, tail: []string{"does not exist; update the list in internal/testkit/testrun"}})
		}
		for _, t := range r.results.with(skipped) {
			if listed.includes(t) && r.results.outstanding(t) {
				r.results.add(t, result{outcome: failed, tail: []string{"was skipped: " + r.results.tests[t].reason}})
			}
		}
	}
	return err
}

// includes reports whether other is the test or one of its subtests.
func (t test) includes(other test) bool { return t.dir == other.dir && within(other.name, t.name) }

// within reports whether a directory or a test is the given parent, or lies below it.
func within(name, parent string) bool { return strings.HasPrefix(name+"/", parent+"/") }
