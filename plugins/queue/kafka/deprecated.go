package kafka

// MostSplit is the former name of [MaxSplit].
//
// Deprecated: Use [MaxSplit].
const MostSplit = MaxSplit
