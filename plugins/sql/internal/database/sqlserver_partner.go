package database

import (
	"cmp"
	"context"
	"database/sql/driver"
	"fmt"
	"net"
	"time"

	mssql "github.com/microsoft/go-mssqldb"
	"github.com/microsoft/go-mssqldb/msdsn"
)

// withPartner returns a connector for a SQL Server and its failover partner, if it has one. The
// driver's own failover would verify the partner's certificate against the primary's name.
func withPartner(endpoint context.Context, c Connection, cfg msdsn.Config, setUp func(*mssql.Connector)) (driver.Connector, error) {
	connectorOf := func(cfg msdsn.Config) driver.Connector {
		cfg.FailOverPartner = ""
		connector := mssql.NewConnectorConfig(cfg)
		dial := c.dialer(endpoint, (&net.Dialer{KeepAlive: cfg.KeepAlive}).DialContext)
		connector.Dialer = dial
		if c.Proxy.Used() {
			connector.Dialer = hostDialer{dial, cfg.Host}
		}
		setUp(connector)
		return connector
	}
	if cfg.FailOverPartner == "" {
		return connectorOf(cfg), nil
	}
	partner := cfg
	partner.Host, partner.Port = cfg.FailOverPartner, cmp.Or(cfg.FailOverPort, cfg.Port)
	partner.ServerSPN = cmp.Or(cfg.FailOverPartnerSPN, cfg.ServerSPN)
	secure, err := c.tlsConfig(endpoint, partner.Host)
	if err != nil {
		return nil, err
	}
	if secure != nil { // with tls: auto, a local primary does not exempt a remote partner
		partner.TLSConfig, partner.Encryption = secure, msdsn.EncryptionRequired
	}
	return mirrorConnector{connectorOf(cfg), connectorOf(partner), partner.Host}, nil
}

// hostDialer tells the driver to leave name resolution to the proxy.
type hostDialer struct {
	dialFunc
	host string
}

// HostName implements [mssql.HostDialer].
func (d hostDialer) HostName() string { return d.host }

// mirrorConnector connects to a primary or its partner.
type mirrorConnector struct {
	driver.Connector
	partner     driver.Connector
	partnerHost string
}

// Connect implements [driver.Connector].
func (m mirrorConnector) Connect(ctx context.Context) (driver.Conn, error) {
	first := ctx
	if deadline, ok := ctx.Deadline(); ok { // a silent primary must leave time for the partner
		var cancel context.CancelFunc
		first, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
		defer cancel()
	}
	conn, primaryErr := m.Connector.Connect(first)
	if primaryErr == nil {
		return conn, nil
	}
	conn, err := m.partner.Connect(ctx)
	if err != nil && isLoginRefused(primaryErr) { // the partner's outage must not hide the refusal
		return nil, fmt.Errorf("%w; failover partner %s: %v", primaryErr, m.partnerHost, err)
	}
	if err != nil {
		return nil, fmt.Errorf("%v; failover partner %s: %w", primaryErr, m.partnerHost, err)
	}
	return conn, nil
}
