package itemcontext

// Overtaken marks the fate of a suspended message that a newer version of its record has passed.
const Overtaken = "fairlead.overtaken"
