// Package adaptertest is the conformance kit for Fairlead adapters. It serves an adapter inside
// the test process over real gRPC and acts as the runtime: it grants the lease, polls, reads,
// settles, sends, stages, probes and drains, and it injects failures at the worst moments.
//
// Your test supplies a real server, embedded or installed, and describes the adapter's
// capabilities. The kit runs each check as a subtest:
//
//	func TestConformance(t *testing.T) {
//		adaptertest.Source(t, adaptertest.SourceCase{
//			Adapter: adapter, // the value that main passes to sdk.Serve
//			New: func(t testing.TB) adaptertest.SourceFixture {
//				server := startServer(t) // stopped by t.Cleanup
//				return adaptertest.SourceFixture{
//					Properties: map[string]any{"address": server.Addr, "password": "x"},
//					Put:        func(t testing.TB, name string, content []byte) { server.Write(t, name, content) },
//					Remaining:  func(t testing.TB) []string { return server.Names(t) },
//				}
//			},
//			NameProperty: "ftp.name",
//		})
//		adaptertest.Sink(t, adaptertest.SinkCase{
//			Adapter: adapter,
//			New: func(t testing.TB) adaptertest.SinkFixture {
//				server := startServer(t)
//				return adaptertest.SinkFixture{
//					Properties: map[string]any{"address": server.Addr, "name": "{{fairlead.id}}.bin"},
//					Received:   func(t testing.TB) []adaptertest.Received { return server.Files(t) },
//				}
//			},
//			Deduplicates: true,
//		})
//	}
//
// Besides reading, settling, sending and probing, the checks cover pausing (no new items are
// picked up, and in-flight items finish), recalling suspended items before and after a restart,
// content sent inline with an offer, and ordering.
//
// For a listener, use [Listener] instead of [Source].
//
// To write your own tests, use [Start]. It returns the driver that the checks use, with a method
// for each request that the runtime can make.
//
// Set Down, Up and Proxy in the fixtures: the checks that call each method during an outage and
// over breaking connections find the most serious bugs.
//
// A skip message starts with "not applicable: " if the check does not apply to the adapter, and
// with "not tested: " if the fixture lacks something that the check needs.
//
// A check that is made only in part logs each gap with "not tested: ". Run go test -v to see the
// gaps, and the optional interfaces that the SDK found.
//
// To find keys that depend on the process, set [SourceCase].SecondProcess. The kit does not cover
// adapter-specific behavior, such as file naming or the handling of slow peers.
package adaptertest

import (
	"testing"
	"time"

	"github.com/fairlead-io/fairlead/sdk"
)

// SourceCase describes an adapter's receiving side, polled or pushed, for [Source]. New and
// either Adapter or Launch are required.
type SourceCase struct {
	Adapter sdk.Adapter
	// Launch starts an adapter process to test instead of Adapter. `fairlead adapter test` uses
	// it to test adapters written in any language.
	Launch func(t testing.TB) Process
	// New creates an empty source for one subtest. It must use t.Cleanup to stop anything it
	// starts.
	New func(t testing.TB) SourceFixture
	// NameProperty is the context property that must equal the name passed to Put, such as
	// "ftp.name". If it is empty, names are not checked.
	NameProperty string
	// Names lists unusual item names to test. If it is nil, the kit uses names with spaces,
	// quotes, non-ASCII characters and a leading dash. Use an empty slice to test only plain
	// names.
	Names []string
	// Sizes lists the content sizes to test, in bytes. The default is 0, 1, 256 KiB - 1, 256
	// KiB, 256 KiB + 1 and 3 MiB. Every item gets different content.
	Sizes []int
	// ListingSize is the number of items that a polled source must return in one listing. Set it
	// above the server's page size. The default is 110.
	ListingSize int
	// Content extracts the bytes passed to Put from the delivered parts, for example from a MIME
	// structure. If it is nil, the body is used as is.
	Content func(t testing.TB, parts []Part) []byte
	// EstimatedSizes declares that item sizes are [sdk.Estimated]. Otherwise they must match the
	// content, because the SDK relies on them to detect truncation.
	EstimatedSizes bool
	// Kept declares that, with these properties, the source keeps delivered items.
	Kept bool
	// Recalls declares that the source implements [sdk.Recaller]. Polled sources do not need it:
	// their suspended items stay in place and are listed again.
	Recalls bool
	// Stored declares that the source is like a log: delivered items stay in place and can still
	// be recalled.
	Stored bool
	// Ordered declares that the source returns items in the order of the Put calls when
	// sdk.Env.Ordered is set. Otherwise order is not checked.
	Ordered bool
	// PollEvery is the location's poll interval. The default is 50ms.
	PollEvery time.Duration
	// MaxInFlight is the location's max_in_flight. The default is 16. Some checks hold one item
	// for every entry in Sizes or Names at the same time, so a pushed source needs at least that
	// many.
	MaxInFlight int
	// Timeout limits each individual wait. The default is 15s. If checks must wait for the
	// broker to redeliver, set it above the broker's redelivery delay.
	Timeout time.Duration
	// Goroutines lists functions whose goroutines may outlive a handler, in the format of
	// goleak.IgnoreAnyFunction.
	Goroutines []string
	// Concurrent runs several checks at a time, which is faster because most of them wait.
	// Set it if the fixtures that New returns share nothing, including what Down stops.
	Concurrent bool
	// Local declares that the adapter uses no network, so the fixture needs no Proxy, Down or Up.
	Local bool
	// Immutable declares that an item never changes, like an email, so the fixture needs no Replace.
	Immutable bool
	// SecondProcess enables the check that keys are the same in a new process. It starts the test
	// binary again, which repeats TestMain and this test's setup and teardown while the first process
	// is still running; see [InSecondProcess]. The source must be reachable from that process.
	SecondProcess bool
}

// SourceFixture gives the checks control of a real source. Properties, Put and Remaining are
// required. Checks that need another field are skipped if it is nil.
type SourceFixture struct {
	// Properties are the endpoint's properties: a map, a json.RawMessage, or any other value
	// that marshals to the JSON used in a deployment. Do not use the adapter's own struct if it
	// has an sdk.Secret, which marshals as ***. The checks shorten the default max_write_pause of
	// package files to 2s.
	Properties any
	// MakeOrdered prepares the source for an ordered location, if it needs extra setup.
	MakeOrdered func(t testing.TB)
	// Put creates an item atomically.
	Put func(t testing.TB, name string, content []byte)
	// PutVersion is like Put, for a source that holds several versions of a record side by side, such
	// as messages with one key. If it is set, the items must have an [sdk.Item].Record.
	PutVersion func(t testing.TB, record, name string, content []byte)
	// Remaining returns the names of the items still at the source, in any order. For a queue,
	// these are the unacknowledged messages.
	Remaining func(t testing.TB) []string
	// Replace overwrites an item, keeping its name but changing its content, size and time. The
	// new item must survive when the old one is settled.
	Replace func(t testing.TB, name string, content []byte)
	// Rewrite overwrites an item with content of the same size, and advances its time or version.
	// If it is nil, the kit repeats Replace for more than two seconds. Set it if the source's times
	// are coarser than that, or to avoid the wait.
	Rewrite func(t testing.TB, name string, content []byte)
	// Proxy is the proxy through which the adapter reaches the source, if any. The checks use it
	// to break new and pooled connections at each step of a call.
	Proxy *Proxy
	// Down makes the source unreachable. Up restores it with its items intact.
	Down, Up func(t testing.TB)
}

// Part is one part of a message, held in memory.
type Part struct {
	Name        string
	ContentType string
	Content     []byte
	// Spooled means that the part is transferred in a spool file rather than inline.
	Spooled bool
}

// SinkCase describes an adapter's sending side for [Sink]. New and either Adapter or Launch are
// required.
type SinkCase struct {
	Adapter sdk.Adapter
	// Launch is the same as in [SourceCase].
	Launch func(t testing.TB) Process
	// New creates an empty destination for one subtest. It must use t.Cleanup to stop anything
	// it starts.
	New func(t testing.TB) SinkFixture
	// Deduplicates declares that sending the same message ID twice leaves a single copy.
	Deduplicates bool
	// DeliveryIDs declares that two ports can send the same message to one destination, because the
	// adapter uses [sdk.Message.DeliveryID]. Every new adapter should set it. The second port has
	// the fixture's SameName properties, if there are any, so that the final names differ.
	DeliveryIDs bool
	// Probes declares that Probe returns Arrived after a send, and never before.
	Probes bool
	// Context holds properties to set on every message, such as {"ftp.name": "a b.txt"}.
	Context map[string]string
	// Encode converts the checks' random bytes to valid content, for an adapter that accepts only one
	// format. The result must not be shorter, and must differ for different input.
	Encode func(random []byte) []byte
	// Sizes lists the content sizes to test, in bytes. The default is the same as in [SourceCase].
	Sizes []int
	// MaxInFlight is the port's max_in_flight. The default is 4.
	MaxInFlight int
	// Timeout limits each individual wait. The default is 15s.
	Timeout time.Duration
	// Goroutines is the same as in [SourceCase].
	Goroutines []string
	// Concurrent is the same as in [SourceCase].
	Concurrent bool
	// Local is the same as in [SourceCase].
	Local bool
	// UniqueNames declares that messages have no names or always have unique ones, so the fixture
	// needs no SameName.
	UniqueNames bool
}

// SinkFixture gives the checks control of a real destination. Properties and Received are
// required. Checks that need another field are skipped if it is nil.
type SinkFixture struct {
	// Properties are the endpoint's properties, as in [SourceFixture].
	Properties any
	// Received returns the messages visible to a consumer at the destination, in any order. It
	// must not include temporary files.
	Received func(t testing.TB) []Received
	// Take removes every message that has arrived, as a consumer would. The checks then verify
	// that Probe does not report those messages as absent.
	Take func(t testing.TB)
	// Left returns the names of anything other than messages at the destination, such as
	// temporary files. If it is nil, leftovers are not checked.
	Left func(t testing.TB) []string
	// CleanUp removes everything that Left would return, like a job that deletes temporary
	// files. If it is nil, the staging checks skip that scenario.
	CleanUp func(t testing.TB)
	// Proxy is the same as in [SourceFixture].
	Proxy *Proxy
	// SameName holds endpoint properties that give every message the same name. If there are
	// none, set UniqueNames in the case.
	SameName any
	// Down makes the destination unreachable. Up restores it.
	Down, Up func(t testing.TB)
}

// Received is a message that arrived at a destination.
type Received struct {
	// Name is empty if the destination does not name messages.
	Name    string
	Content []byte
}
