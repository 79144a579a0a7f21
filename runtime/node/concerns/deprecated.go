package concerns

// Patience is the former name of Thresholds.
//
// Deprecated: Use [Thresholds].
type Patience = Thresholds

// UsualPatience is the former name of DefaultThresholds.
//
// Deprecated: Use [DefaultThresholds].
var UsualPatience = DefaultThresholds
