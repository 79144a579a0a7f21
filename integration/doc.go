// Package integration holds the test suites that check Fairlead from outside, mostly by running the
// built programs. Run `make` to build those, and `make servers` to install the servers.
//
// This folder contains only suites, one per directory, and nothing imports a suite. The exception
// is servers, which starts real servers for any test. Other shared code belongs in internal/testkit:
// suites start nodes with testcluster and wait with await.
//
// Tests run in parallel with each other and with other packages, so they use no fixed ports or paths
// outside their own namespaces.
//
// A new suite needs an entry in a part of the full suite, in .ci/groups.yaml. A new test joins its
// suite's part.
//
// Add a test to the suite for its subject:
//
//	access        credentials, rights and the protection of secrets
//	applications  named applications
//	attention     alerts and the fixes that they suggest
//	batches       send ports that gather messages into batches
//	brokers       Kafka and Artemis with Java applications, under faults
//	clients       API clients from OpenAPI Generator
//	combinations  generated combinations of features and faults
//	compat        the released Go API, commands, keys, routes and metrics
//	connections   shared connection properties and certificate renewal
//	console       the web console in a browser
//	container     the container image
//	crash         a crash or power cut at every step of a delivery, and damaged files
//	develop       fairlead init, dev and test
//	kubernetes    the Helm chart
//	listeners     HTTP locations with curl and nginx; AS2 partners, and the trading hub
//	manual        the documentation
//	many          clusters with many hosts
//	migrate       imports from BizTalk
//	msmq          the MSMQ relay
//	netns         process, disk and network faults in network namespaces
//	operations    operator procedures
//	python        adapters in Python and Ruby
//	queues        embedded queues
//	redeploy      random deployment changes under traffic
//	regression    the output of the latest release, compared with the current code's
//	shares        the file adapter on real NFS and SMB mounts
//	soak          resource growth during long runs
//	tables        the sql adapter on changing tables
//	upgrade       rolling upgrades and downgrades
//	week          every recipe and introductory example as published, under ordinary mishaps
//	windows       the Windows build
//
// If none of those fits, use a general suite:
//
//	adapters      tests that need a real server
//	cluster       tests that need only the built programs
//	bench         benchmarks
package integration
