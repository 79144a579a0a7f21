package itemcontext

// TemplatesKeyword, at the top level of a send schema, maps each property that is only optionally a
// template to the property that makes it one.
const TemplatesKeyword = "x-fairlead-templates"
