package ledger

import "time"

// Remains is the former name of [OfflineState].
//
// Deprecated: Use [OfflineState].
type Remains = OfflineState

// ErrNoRemains is the former name of [ErrNoLedger].
//
// Deprecated: Use [ErrNoLedger].
var ErrNoRemains = ErrNoLedger

// ErrUnclear is the former name of [ErrIndeterminate].
//
// Deprecated: Use [ErrIndeterminate].
var ErrUnclear = ErrIndeterminate

// ErrGivenUp is the former name of [ErrClusterReplaced].
//
// Deprecated: Use [ErrClusterReplaced].
var ErrGivenUp = ErrClusterReplaced

// CertainlyOver is the former name of [ExpiryWait].
//
// Deprecated: Use [ExpiryWait].
func CertainlyOver(lease time.Duration) time.Duration { return ExpiryWait(lease) }
