package survivors

// Survivors is the former name of StuckProcesses.
//
// Deprecated: Use [StuckProcesses].
type Survivors = StuckProcesses
