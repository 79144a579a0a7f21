// Package api is a node's HTTP/JSON interface: the server in front of a [Backend], and the
// client that the command line uses. The wire types are in package apitypes.
//
// The server handles routing, size limits, timeouts, authentication and authorization, and
// reports errors as RFC 9457 problem details. The Backend implements the operations.
//
// The server guarantees that a slow or hostile peer can hold a connection only for a limited
// time and consume only limited memory, that a third-party web page cannot change the cluster
// through a user's browser, and that Stop returns.
//
// Anyone who can write to the unix socket (mode 0660) has full access. So do clients on the
// loopback address, unless [Options.TokensOnly] is set. Remote clients without credentials can
// only read, unless [Options.RemoteChanges] is set. A token, certificate or session grants the
// rights of its role.
//
// Each route is declared once, with its role and handler, in the file of its topic; see routes.go.
package api
