// Package web serves the web console: alerts, messages, events and deployments.
//
// Pages are rendered on the node and are readable without JavaScript. A script adds live updates
// and command buttons. The buttons call the public API with the user's own rights.
package web
