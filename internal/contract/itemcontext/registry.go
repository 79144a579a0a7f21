package itemcontext

// Properties that the registry step sets.
const (
	RegistrySchemaID = "registry.schema_id"
	RegistryType     = "registry.type"
	RegistryKey      = "registry.key"
)

// IsRegistryResult reports whether a property is a result of the registry step. Later steps and routes
// trust it to describe this message's record, so a location must not restore it from a header.
func IsRegistryResult(name string) bool {
	return name == RegistrySchemaID || name == RegistryType || name == RegistryKey
}
