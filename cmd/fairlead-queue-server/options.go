package main

import (
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/fairlead-io/fairlead/runtime/queueserver"
)

const (
	// maxPayload is the maximum message size. NATS advises against a higher limit.
	maxPayload = 8 << 20
	// maxSubscriptions is the limit per connection.
	maxSubscriptions = 1 << 14
	// admin is this process's own user, in the system account.
	admin = "server"
	// routeUser is the user name that servers use to connect to each other.
	routeUser = "queue"
	// routeSeconds is the timeout for the handshake with another server.
	routeSeconds = 5
	// unlimited is the storage limit of the server itself; see quota.
	unlimited = 1 << 60
)

// options returns the server's options. Adapters connect to a loopback address, other servers to
// Listen.
func (q *queues) options(s queueserver.Settings) (*server.Options, error) {
	system := server.NewAccount(server.DEFAULT_SYSTEM_ACCOUNT)
	o := &server.Options{
		ServerName: s.Name, Host: "127.0.0.1", Port: server.RANDOM_PORT, NoSigs: true, MaxPayload: maxPayload, MaxSubs: maxSubscriptions,
		Accounts: []*server.Account{system}, SystemAccount: system.Name,
		JetStream: true, StoreDir: s.Dir, JetStreamMaxStore: unlimited, JetStreamMaxMemory: 64 << 20,
		SyncAlways: true, DisableJetStreamBanner: true,
		ReconnectErrorReports: 300, // otherwise each route to a stopped node logs an error every second
	}
	// With only a system account and the global account, NATS admits anonymous clients to the
	// global account unless its configuration has an authorization block. No field of Options
	// has that effect. The queues cannot move to another account: it is part of their path on disk.
	if err := o.ProcessConfigString("authorization {}"); err != nil {
		return nil, fmt.Errorf("require authentication: %w", err)
	}
	o.Users = []*server.User{
		{Username: s.User, Password: s.Password},
		{Username: admin, Password: q.adminPassword, Account: system},
	}
	if len(s.Routes) == 0 {
		return o, nil
	}
	host, port, err := net.SplitHostPort(s.Listen)
	if err != nil {
		return nil, fmt.Errorf("queue_server.listen: %w", err)
	}
	o.Cluster = server.ClusterOpts{
		Name: s.Cluster, Host: host, Username: routeUser, Password: s.RoutePassword, AuthTimeout: routeSeconds,
		NoAdvertise: true, ConnectRetries: 1 << 20, // keep reconnecting even after a long outage
	}
	if o.Cluster.Port, err = strconv.Atoi(port); err != nil {
		return nil, fmt.Errorf("queue_server.listen: %w", err)
	}
	// A reload sorts the routes in place while other goroutines read them, so they must be sorted already.
	for _, address := range slices.Sorted(slices.Values(s.Routes)) {
		o.Routes = append(o.Routes, &url.URL{Scheme: "nats", Host: address, User: url.UserPassword(routeUser, s.RoutePassword)})
	}
	o.Cluster.TLSConfig, err = q.trust.mutualTLS(s)
	if o.Cluster.TLSConfig != nil {
		o.Cluster.TLSTimeout = float64(routeSeconds)
	}
	return o, err
}

// startTimeout is the startup timeout. The server reads all queues from disk first.
const startTimeout = 5 * time.Minute
