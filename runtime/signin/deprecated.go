package signin

// People is the former name of Provider.
//
// Deprecated: Use [Provider].
type People = Provider
