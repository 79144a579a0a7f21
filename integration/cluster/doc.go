// Package cluster tests deployments, failover, timing profiles, secrets, history and requests on
// real nodes.
//
// A test belongs here if it needs only the built programs and no other suite covers its subject.
// Its sources and destinations are directories, or servers in the test process.
package cluster
