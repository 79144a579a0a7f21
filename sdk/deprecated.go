package sdk

// Starter is the former name of [AsyncSink].
//
// Deprecated: Use AsyncSink.
type Starter = AsyncSink

// Follower is the former name of [StreamingSink].
//
// Deprecated: Use StreamingSink.
type Follower = StreamingSink
