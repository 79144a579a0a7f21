package routes

// Access determines how a route treats a caller who has rights only in some applications. The
// route's role gives the right that it needs: view for viewer, operate for operator, deploy for admin.
type Access int

const (
	// Unclassified is the zero value, so that a route without a class is refused.
	Unclassified Access = iota
	// Cluster routes need a cluster-wide role.
	Cluster
	// Shared routes have no data of any application.
	Shared
	// ByObject routes concern only the host, location or port in {name}.
	ByObject
	// ByApplication routes concern only the application in {name}.
	ByApplication
	// Filtered routes depend on their body or list many objects. runtime/node/internal/access checks them.
	Filtered
)
