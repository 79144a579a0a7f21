package mq

// Shelf is the former name of [Browser].
//
// Deprecated: Use [Browser].
type Shelf = Browser

// Rounds is the former name of [AckBarrier].
//
// Deprecated: Use [AckBarrier].
type Rounds = AckBarrier

// Starter is the former name of [AsyncSender].
//
// Deprecated: Use [AsyncSender].
type Starter = AsyncSender
