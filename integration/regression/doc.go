// Package regression runs configurations on main, and compares the results with those of the latest
// release: the names, content and number of the deliveries, their order if a location is ordered,
// and what is left at the source. The configurations are the release's own examples and recipes, and
// the cases in testdata/cases. A difference fails the test unless testdata/differences.yaml lists it.
//
// The release runs every case with the line defaults: "0.8", and main runs it without that line. The
// release's examples have the line on both.
//
// The release's results are recorded in testdata/recorded, so the tests do not build it. With
// FAIRLEAD_FULL_SUITE=1, TestRecordings also runs the cases on the release, and confirms the recording.
//
// # Add a case
//
// Write testdata/cases/NAME.yaml. It states no expected result, because the release supplies that:
//
//	about: CSV with semicolons becomes JSON.
//	location:
//	  steps: [{step: convert, with: {from: csv, to: json}}]
//	files:
//	  in/orders.csv: "id;qty\n17;2\n"
//
// Run make, and record the case. Do the same after you edit one:
//
//	go test ./integration/regression -run TestRecordings -record 0.8.0 -cases NAME
//
// Check in the diff of testdata/recorded that the release delivers what you meant to test. Then run
// the case on main:
//
//	go test ./integration/regression -run MainDelivers -cases NAME
//
// Something must arrive on the release. To test a bad file, add a good one too.
//
//	about         what the case covers
//	location      changes to the location "in", which reads /in and sends to "out"
//	port          changes to the port "out", which writes to /out under the original name, with if_exists: rename
//	deployment    a whole deployment instead, or changes to example; null removes a key
//	example       the release's example to start from, such as recipe-nacha
//	command       arguments of a fairlead command that prints the deployment
//	config_files  the files that steps or command read, by name
//	files         the input as ENDPOINT/NAME: CONTENT, oldest first; !!binary works. A queue gets
//	              the content as a message, and a mailbox gets it as an attachment
//	stays         the input files that may remain at the source without being suspended
//	sql           statements that fill the SQLite database
//	service       the HTTP service's responses by path, with or without a query: body, content_type, run and until
//	requests      POSTs to the case's HTTP listener: path, headers and body
//	mask          regular expressions for text that varies; IDs and today's date are always masked
//	needs         programs that must be installed
//
// Directories, addresses and accounts are replaced with local stand-ins, every location polls once
// a second, and windows are removed. Order is compared for each destination as a whole, so with
// order_by, give all input the same value.
//
// # Examples and recipes
//
// Examples are read from the release's commit, and a recipe gets the sample input of fairlead init.
// If an example needs more, testdata/examples/NAME.yaml has the same keys as a case. If it cannot
// be run, not_run in that file gives the reason, and main only has to validate it.
//
// # Add a release
//
// Add it to internal/testkit/released, and record it. Then delete the previous recording, and remove
// the entries from testdata/differences.yaml:
//
//	go test ./integration/regression -run TestRecordings -record 0.9.0
//
// # When a case fails
//
// The test prints the lines that only the release has (-) and those that only main has (+), and keeps
// the node's files and logs. Repair main. If the release's result was wrong, copy the lines to
// testdata/differences.yaml instead, and describe that result. The entry must match exactly, so it
// fails again when the difference changes or disappears. It also needs a neighbor: a similar case, or
// a file that the same case delivers, which the release got right and main still does.
package regression
