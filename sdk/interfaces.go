package sdk

import "reflect"

// ReadsDeclarer is implemented by receive properties that declare what a location reads.
type ReadsDeclarer interface{ Reads() Reads }

// WritesDeclarer is implemented by send properties that declare where a port writes.
type WritesDeclarer interface{ Writes() Writes }

// RecordsExplainer is implemented by receive properties that can explain why items have no [Item].Record.
type RecordsExplainer interface{ UnnamedRecords() string }

// RedeliveryLimiter is implemented by a source that may exceed max_in_flight. It reports whether the
// broker counts redeliveries toward a limit.
type RedeliveryLimiter interface{ LimitsRedelivery() bool }

// The interfaces that the SDK looks for in each kind of endpoint.
var (
	propertyInterfaces = []reflect.Type{
		reflect.TypeFor[Properties](), reflect.TypeFor[ReadsDeclarer](), reflect.TypeFor[WritesDeclarer](), reflect.TypeFor[RecordsExplainer](),
	}
	polledInterfaces = []reflect.Type{
		reflect.TypeFor[PolledSource](), reflect.TypeFor[Examiner](), reflect.TypeFor[Batcher](),
		reflect.TypeFor[Omitter](), reflect.TypeFor[Positioner](),
	}
	pushedInterfaces = []reflect.Type{
		reflect.TypeFor[PushedSource](), reflect.TypeFor[Queue](), reflect.TypeFor[RecallingQueue](),
		reflect.TypeFor[Examiner](), reflect.TypeFor[Recaller](), reflect.TypeFor[Widener](), reflect.TypeFor[BacklogCounter](),
		reflect.TypeFor[RedeliveryLimiter](),
	}
	sinkInterfaces = []reflect.Type{
		reflect.TypeFor[Sink](), reflect.TypeFor[Examiner](), reflect.TypeFor[Prober](), reflect.TypeFor[ConnectionChecker](),
		reflect.TypeFor[StreamingSink](), reflect.TypeFor[AsyncSink](), reflect.TypeFor[StagingSink](),
		reflect.TypeFor[BatchStager](), reflect.TypeFor[AheadStager](),
	}
)

// interfaces names the interfaces that an opened endpoint implements. The conformance kit shows
// them, because a method with the wrong signature silently disables its interface.
func (o *opening) interfaces() []string {
	switch l := o.location.(type) {
	case *polled:
		return implemented(l.src, polledInterfaces)
	case *pushed:
		return implemented(implementation(l.src), pushedInterfaces)
	}
	if o.port == nil {
		return nil
	}
	return implemented(o.port.sink, sinkInterfaces)
}

func implemented(endpoint any, candidates []reflect.Type) (names []string) {
	for _, candidate := range candidates {
		if reflect.TypeOf(endpoint).Implements(candidate) {
			names = append(names, candidate.Name())
		}
	}
	return names
}
