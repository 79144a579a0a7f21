package ownership

// Tenant is the former name of [LeaseHolder].
//
// Deprecated: Use [LeaseHolder].
type Tenant = LeaseHolder

// TenantConfig is the former name of [LeaseHolderConfig].
//
// Deprecated: Use [LeaseHolderConfig].
type TenantConfig = LeaseHolderConfig

// NewTenant is the former name of [NewLeaseHolder].
//
// Deprecated: Use [NewLeaseHolder].
func NewTenant(cfg LeaseHolderConfig) *LeaseHolder { return NewLeaseHolder(cfg) }

// ErrDiffers is the former name of [ErrDiverged].
//
// Deprecated: Use [ErrDiverged].
var ErrDiffers = ErrDiverged
