# The groups of tests that make test, the gate and the full suite run. internal/testkit/testrun reads this file.
#
# An entry is a tree ("sdk/..."), a package ("sdk/files") or a test with its subtests ("sdk/files TestName/subtest").
# Within short and within parts, a test belongs to the group with the most specific entry for it.
# Groups that have the same entry all run it.

# The tests with -short. `in` names the passes that run a group:
#
#   quick  make test, which the gate runs first
#   gate   make test-gate
#   race   make test-gate, under the race detector
short:
  - name: ownership
    in: [quick, race]
    tests: [runtime/ownership/...]

  - name: failover
    about: the cluster on simulated time, and the packages that detect a failure and choose the next owner
    in: [quick]
    tests: [runtime/simulation/..., runtime/placement/..., runtime/membership/..., runtime/guardian/...]

  - name: ledger
    in: [quick, race]
    tests: [runtime/ledger/...]

  - name: exchange
    in: [quick, race]
    tests: [runtime/exchange/..., runtime/handler/...]

  - name: sdk
    in: [quick, race]
    tests: [sdk/...]

  - name: adapters
    in: [quick]
    tests: [plugins/ftp/..., plugins/pop3/..., plugins/queue/...]

  - name: computation
    about: tests that mostly compute, copy or measure; only the full suite repeats them under the race detector
    in: [quick]
    tests:
      - runtime/exchange/internal/intake TestRandomEventsKeepOrderLimitsAndProgress
      - runtime/ledger TestLaggingFollowerCatchesUpOnSlowLink
      - runtime/ledger TestMergedChangesHaveTheSameEffect
      - runtime/ledger TestOpenDetectsCorruptLog
      - runtime/ledger TestSuspendedMessageMemoryFootprint
      # TestSingleOwnerUnderRandomFaults runs the same simulation under the race detector.
      - runtime/ownership TestCheckerDetectsForgottenLongerLease
      - runtime/ownership TestMixedProfilesNeverOverlap
      - runtime/ownership TestSingleOwnerWhileProfileChanges

  - name: concurrency
    about: slow tests of the exchange and the SDK, which the gate runs once, under the race detector
    in: [race]
    tests:
      - runtime/exchange TestBadMessagesDoNotDelayGoodOnes
      - runtime/exchange TestBatchesArriveOnceAcrossTwoFailovers
      - runtime/exchange TestHoursOfServerErrorsSuspendNoBacklog
      - runtime/exchange TestNumbersSurviveFailover
      - runtime/exchange TestOrderHoldsWithRandomDelaysAndFailures
      - runtime/exchange TestOvertakenFollowersLeaveNoUploadsAfterAFailover
      - runtime/exchange TestSplitItemIsInDoubtOnlyIfAPartIs
      - runtime/exchange TestStagedMessagesArriveOnceAcrossTwoFailovers
      - runtime/exchange TestWaitingPortDoesNotBlockOtherRoutes
      - sdk/adaptertest
      - sdk/files TestInterruptedAbortIsNotMistakenForDelivery
      - sdk/files TestSinkConformance
      - sdk/files TestSourceConformance

  - name: slow-adapters
    about: conformance tests that take too long for make test
    in: [gate]
    tests:
      - plugins/ftp TestConformance
      - plugins/ftp TestSinkConformanceWithOtherPlacements
      - plugins/queue/internal/kafka TestAllConsumersFormSameMessages
      - plugins/queue/internal/kafka TestKafkaSinkConformance
      - plugins/queue/internal/kafka TestKafkaSourceConformance

  - name: other
    in: [gate]
    tests: [cmd/..., configs/..., demo/..., internal/..., plugins/..., runtime/..., integration/compat, integration/week]

# Tests that run without -short before the full suite. They fail if they skip.
# The servers that they need are in the Makefile's GATE_SERVERS.
long:
  - name: real-failover
    in: [quick]
    tests: [integration/crash TestANewOwnerKnowsWhatWasDone]

  - name: runner
    in: [gate]
    tests: [internal/testkit/testrun TestGroupsRunEachTestOnce]

  - name: crash-points
    in: [gate]
    tests:
      - integration/crash TestNodeCrashAtAnyStepDeliversOnce/ftp_to_queue
      - integration/crash TestNodeCrashAtAnyStepDeliversOnce/queue_to_file
      - integration/crash TestNodeCrashAtAnyStepDeliversOnce/file_to_ftp
      - integration/crash TestHandlerCrashAtAnyStepDeliversOnce/ftp_to_file,_delivery

  - name: power-cuts
    about: one test for each sync
    in: [gate]
    tests:
      - internal/testkit/disks TestCutLosesOnlyWhatWasNotSynced
      - internal/testkit/disks TestOtherFileSystemsAreRefused
      - internal/lib/durable TestWritesSurviveAPowerCut
      - runtime/kept TestEachChangeSurvivesAPowerCut
      - runtime/internal/bincopy TestPushedProgramSurvivesAPowerCut
      - runtime/tracking TestPowerCutAfterCloseLosesNothing
      - runtime/tracking TestStepsAreSyncedInTheBackground
      - plugins/as2 TestProofSurvivesAPowerCut
      - plugins/sql/internal/database TestSQLiteCommitSurvivesAPowerCut
      - integration/crash TestPowerCutAfterTheLastMessageLosesNothing/ext4/file_to_file
      - integration/crash TestPowerCutAfterTheLastMessageLosesNothing/ext4/file_to_sftp
      - integration/crash TestPowerCutAfterTheLastMessageLosesNothing/xfs/file_to_smb
      - integration/crash TestPowerCutAtAnyStepDeliversOnce/xfs/file_to_file
      - integration/crash TestCommandsSurviveAPowerCut/xfs
      - integration/crash TestQueuedMessageSurvivesAPowerCut/xfs

  - name: damage-and-expiry
    in: [gate]
    tests:
      - integration/queues TestDamagedBatchIsReadFromAnotherReplica
      - cmd/fairlead TestTokenRenewsExpiredCertificateInPlace
      - runtime/node TestCAAndConsoleCertificateAlertUntilReplaced

  - name: journal
    in: [gate]
    tests:
      - internal/journal TestSyncedEntriesSurviveAPowerCut
      - integration/cluster TestSingleNodeKeepsEveryReceiptThroughKills
      - integration/cluster TestWitnessSuppliesTheJournalWhileTheOtherMemberIsDown
      - integration/cluster TestEraseOnEveryNode
      - integration/cluster TestJournalRecipesSurviveFailovers
      - integration/operations TestRestoredClusterHasItsReceipts

  - name: seeds
    about: generated scenarios with a long lease, which need not run alone
    in: [gate]
    tests:
      - integration/combinations TestSeeds/basic/2
      - integration/combinations TestSeeds/partners/12020
      - integration/combinations TestSeeds/versions/36001
      - integration/combinations TestSeeds/power/42005

  - name: servers
    about: one real server per protocol; the short tests have NATS, SQLite, and every mode of sdk/files
    in: [gate]
    tests:
      - plugins/ftp TestInteropReceive/servers/vsftpd_explicit
      - plugins/ftp TestInteropSendAndProbe/servers/vsftpd_explicit
      - plugins/sftp TestOpenSSH
      - plugins/smb TestSourceConformance/claim_and_move
      - plugins/smb TestSourceConformance/delete
      - plugins/smb TestSinkConformance/name_of_its_own
      - plugins/s3 TestSeaweedFS/conformance/move
      - plugins/s3 TestSeaweedFS/conformance/send
      - plugins/azureblob TestAzurite/conformance/move
      - plugins/azureblob TestAzurite/conformance/send
      - plugins/pop3 TestDovecot
      - plugins/imap TestDovecot
      - plugins/smtp TestEximAcceptsEmails
      - plugins/queue TestRabbitMQ/amqp_receives
      - plugins/queue TestRabbitMQ/amqp_sends
      - plugins/queue TestRabbitMQ/amqp1_receives
      - plugins/queue TestRabbitMQ/amqp1_sends
      - integration/brokers TestKafkaRoundTrip
      - integration/brokers TestArtemisRoundTrip
      - plugins/sql/internal/receive TestConformance/postgres
      - plugins/sql/internal/receive TestConformance/mariadb
      - plugins/sql/internal/send TestSinkConformance/postgres
      - plugins/sql/internal/send TestSinkConformance/mariadb
      - plugins/http/internal/poll TestNginx
      - plugins/http/internal/send TestNginx
      - integration/listeners TestAS2Lib
      - plugins/mllp TestLabBehindNginx
      - integration/listeners TestListenerWaitsForItsPortAndFinishesUploads

  - name: compatibility
    in: [gate]
    tests:
      - integration/compat TestAdapterKeys
      - integration/compat TestAPICheckCoversOnlyImportablePackages
      - integration/bench TestEveryFeatureHasABenchmark
      - integration/combinations TestEveryDeploymentKeyIsGeneratedOrExcluded
      - integration/combinations TestEveryEndpointKeyIsGeneratedOrExcluded
      - integration/upgrade TestStoredDataOfEveryReleaseOpensIntact
      - integration/regression TestMainDeliversWhatTheReleaseDid
      - integration/regression TestEveryExampleRunsOrSaysWhyNot
      - integration/regression TestReleasedExamplesValidateOnMain
      - integration/regression TestRecipesWithoutStandInsPassTheirOwnTestsOnMain

  - name: manual
    in: [gate]
    tests:
      - configs/schema TestAdapterReferencesAreCurrent
      - integration/develop TestTheReadmesFirstFlow
      - integration/manual TestCommandLinesUseRealCommandsAndFlags
      - integration/manual TestExampleDeploymentsValidate
      - integration/manual TestRelativeLinksResolve
      - integration/manual TestDocsPathsInSourceExist
      - integration/manual TestIndexListsEveryPage

  - name: cluster
    about: a failover, a partition and an upgrade
    in: [gate]
    tests:
      - integration/queues TestTheEmbeddedQueueDeliversOnceAcrossNodeKills
      - integration/netns TestFiveNodesSurviveFaults/owner/it_is_cut_off_from_the_nodes_but_not_from_the_server
      - integration/netns TestFiveNodesSurviveFaults/leader_is_cut_off
      - integration/netns TestFiveNodesSurviveFaults/verdict
      - integration/shares TestFailoverOnNFS
      - integration/upgrade TestRollingUpgradeWithApplicationsAndBatches/0.8.0
      - integration/upgrade TestRollingUpgradeKeepsJournalErasuresAndRevocations

# The parts of the full suite, which run their tests without -short. Keep each under 25 minutes on two cores.
# A part with `race` first runs its short tests under the race detector, and then only those that skipped or did less.
parts:
  - name: core
    about: ownership, the ledger, the exchange and the SDK
    race: true
    tests: [runtime/ownership/..., runtime/ledger/..., runtime/exchange/..., runtime/handler, runtime/host, sdk/...]

  - name: protocol1
    about: the boundary between runtime and adapters, with version 1 of the protocol
    env: [FAIRLEAD_ADAPTER_PROTOCOL=1]
    tests: [runtime/handler, runtime/host, sdk/...]

  - name: simulation
    about: elections, leases and failovers on simulated time
    race: true
    tests: [runtime/simulation/...]

  - name: runtime
    about: the node, the API, the console's pages and the rest of runtime/
    race: true
    tests: [runtime/...]

  - name: commands
    about: the programs, shared code and the demo
    race: true
    tests: [cmd/..., configs/..., demo/..., internal/...]

  - name: file-adapters
    about: the file, ftp, sftp and smb adapters
    race: true
    tests: [plugins/file/..., plugins/ftp/..., plugins/sftp/..., plugins/smb/...]

  - name: queue-adapter
    about: the queue adapter with each broker
    race: true
    tests: [plugins/queue/...]

  - name: other-adapters
    about: all other adapters, and the processing steps
    race: true
    tests: [plugins/...]

  - name: crash
    about: a crash at every step of a delivery
    tests: [integration/crash]

  - name: power-cuts
    about: a power cut at every step of a delivery
    tests:
      - integration/crash TestCommandsSurviveAPowerCut
      - integration/crash TestPowerCutAfterTheLastMessageLosesNothing
      - integration/crash TestPowerCutAtAnyStepDeliversOnce
      - integration/crash TestPowerCutAtTheDestinationDeliversOnce
      - integration/crash TestQueuedMessageSurvivesAPowerCut

  - name: damage
    about: damaged files in a node's data directory, and the repair of queues
    tests:
      - integration/crash TestDamagedFileOnOneNodeIsRepairedOrReported
      - integration/crash TestDamagedKeptContentIsReported
      - integration/queues TestDamageWhileRunningIsRepaired
      - integration/queues TestPositionDamagedAfterACrashIsReported
      - integration/queues TestRepairWaitsUntilItIsSafe
      - integration/queues TestSingleNodeReportsWhatItLost
      - integration/queues TestTwoDamagedNodes

  - name: queue-damage-stopped
    about: damage to each kind of queue file after a clean shutdown
    tests: [integration/queues TestDamageToEachKindOfFile]

  - name: queue-damage-killed
    about: damage to each kind of queue file after a crash
    tests: [integration/queues TestDamageToEachKindOfFile/killed]

  - name: queues
    about: embedded queues, kept content, and messages that wait at a broker
    tests: [integration/queues]

  - name: servers
    about: flows through real servers, with failovers
    tests: [integration/adapters, integration/servers, integration/bench]

  - name: shares
    about: changed files, publishing, appending and data directories on real NFS and SMB mounts
    tests: [integration/shares]

  - name: shares-conformance
    about: the conformance checks, the eager consumer and slow writers on real NFS and SMB mounts
    race: true
    tests:
      - internal/testkit/guest
      - plugins/file TestConformanceOnShares
      - integration/adapters TestAnEagerConsumerGetsEachFileOnceOnShares
      - integration/shares TestWriterThatPausesForUnder30SecondsIsSafe

  - name: shares-nfs4
    about: the crash points, and 1,000 files through kills and outages, on NFS 4.2
    tests:
      - integration/crash TestNodeCrashAtAnyStepDeliversOnceOnShares
      - integration/shares TestThousandFilesSurviveFaults

  - name: shares-nfs3
    about: the crash points, and 1,000 files through kills and outages, on NFS 3
    tests:
      - integration/crash TestNodeCrashAtAnyStepDeliversOnceOnShares/nfs3
      - integration/shares TestThousandFilesSurviveFaults/nfs3

  - name: shares-smb
    about: the crash points, and 1,000 files through kills and outages, on SMB
    tests:
      - integration/crash TestNodeCrashAtAnyStepDeliversOnceOnShares/smb
      - integration/shares TestThousandFilesSurviveFaults/smb

  - name: share-outages
    about: hung and missing mounts, and outages of the file server
    tests:
      - integration/shares TestHostLeavesAHungMount
      - integration/shares TestHostAvoidsMissingMounts
      - integration/shares TestHostStaysWhileNoNodeHasTheShare

  - name: brokers
    about: flows through Kafka and JMS brokers, with failovers
    tests: [integration/brokers]

  - name: schema-registry
    about: Avro and Protobuf through Kafka and Apicurio Registry, with Python's and Java's clients
    tests:
      - integration/brokers TestRegistryOutageIsAWait
      - integration/brokers TestRegistryRecipes
      - integration/brokers TestRegistryRecordsSuitOtherClients

  - name: slow-lines
    about: wide windows on a line that slows down, with large messages and a failover
    tests: [integration/bench TestSlowLine]

  - name: cluster
    about: membership, failovers and many hosts on real processes
    tests: [integration/cluster, integration/many]

  - name: network
    about: partitions, slow links and floating addresses
    tests: [integration/netns]

  - name: flows
    about: batches, changing tables, listeners, and deployments under traffic
    tests: [integration/batches, integration/listeners, integration/redeploy, integration/tables]

  - name: operations
    about: operator procedures, alerts, access, applications and the manual
    tests: [integration/access, integration/applications, integration/attention, integration/connections, integration/manual, integration/operations]

  - name: tools
    about: the console in a browser, developer commands, imports, API clients, and Python and Ruby adapters
    tests: [integration/clients, integration/console, integration/develop, integration/migrate, integration/python]

  - name: platforms
    about: containers, the Helm chart, Windows and MSMQ
    tests: [integration/container, integration/kubernetes, integration/msmq, integration/windows]

  - name: compat
    about: the released Go API, commands, keys, routes and metrics
    race: true
    tests: [integration/compat]

  - name: regression
    about: the output of the latest release, compared with the current code's
    tests: [integration/regression]

  - name: upgrade
    about: rolling upgrades, downgrades and stored data
    tests: [integration/upgrade]

  - name: seeds-features
    about: named scenarios, and generated ones for calls, batches, chains, counters and objects
    tests: [integration/combinations]

  - name: seeds-basic
    about: generated scenarios for ordinary flows, listeners, applications and pushed adapters
    tests:
      - integration/combinations TestSeeds/applications
      - integration/combinations TestSeeds/basic
      - integration/combinations TestSeeds/network
      - integration/combinations TestSeeds/pushes

  - name: seeds-faults
    about: generated scenarios with power cuts, restores, crashing adapters and misbehaving partners
    tests:
      - integration/combinations TestSeeds/accounts
      - integration/combinations TestSeeds/crashes
      - integration/combinations TestSeeds/erasures
      - integration/combinations TestSeeds/partners
      - integration/combinations TestSeeds/power
      - integration/combinations TestSeeds/restores

  - name: week-flows
    about: every recipe through the mishaps of one flow, such as an outage or a bad message
    race: true
    tests: [integration/week]

  - name: week-cluster
    about: every recipe through drains, kills, a power cut and a restore
    tests:
      - integration/week TestWeek/drain
      - integration/week TestWeek/kill
      - integration/week TestWeek/power-cut
      - integration/week TestWeek/restore

  - name: quiet
    about: every recipe on a healthy cluster for twenty minutes, without an alert or a warning
    tests: [integration/week TestQuiet]

  - name: soak
    about: long runs
    tests: [integration/soak]

# Slow packages start first, so that none of them runs by itself at the end. In the gate, crash and upgrade
# take all cluster slots, so the packages that need only a server come before those that would wait for a slot.
start_first: [
  integration/netns, integration/crash, integration/upgrade, integration/regression, integration/adapters, integration/cluster,
  plugins/queue, plugins/ftp, runtime/exchange, runtime/ledger, runtime/simulation, plugins/smb, plugins/s3,
  integration/combinations, integration/queues, integration/brokers, plugins/azureblob,
  plugins/queue/internal/kafka, plugins/queue/internal/natsjs, runtime/ownership, runtime/handler, sdk/files, sdk/adaptertest,
  cmd/fairlead, integration/windows, runtime/node, runtime/web, plugins/sftp, plugins/pop3, sdk, runtime/membership,
]
