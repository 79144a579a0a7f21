package succession

// Succession is the former name of FailoverPlanner.
//
// Deprecated: Use [FailoverPlanner].
type Succession = FailoverPlanner

// Burdened is the former name of Overloaded.
//
// Deprecated: Use [Overloaded].
const Burdened = Overloaded
