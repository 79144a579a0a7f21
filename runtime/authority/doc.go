// Package authority issues the certificates of a cluster's nodes and admits nodes that present a
// join token.
//
// A cluster created with `fairlead cluster init` has a built-in certificate authority (CA). The
// CA's key is one of the cluster's secrets, so every member can renew its own certificate and
// admit new nodes. Clusters that use an external CA do not need this package.
package authority
