// Package web serves the web console: the flow diagram, a page for each object, messages and events.
//
// Pages are rendered on the node and are readable without JavaScript. A script adds live updates
// and commands, which call the public API with the user's own rights. A page shows only the commands
// that the user may run.
//
// Every page is served to viewers, and to anyone who has a session's cookie. A page must therefore
// check [permissions] before it shows what only operators may read, and must never contain what
// only admins may read.
package web
