// The certificate that SQL Server generates at each start may have a negative serial number.
//go:debug x509negativeserial=1

// Command fairlead-adapter-sql reads from and writes to SQL databases.
package main

import (
	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/receive"
	"github.com/fairlead-io/fairlead/plugins/sql/internal/send"
	"github.com/fairlead-io/fairlead/sdk"
)

// version is a variable so that a build can override it with -X main.version.
var version = product.Version

var adapter = sdk.Adapter{
	Name:    "sql",
	Version: version,
	Summary: "Polls and writes to PostgreSQL, MySQL, MariaDB, SQL Server and SQLite.",
	Receive: receive.Receiver(),
	Send:    send.Sender(),
	Context: receive.Context,
}

func main() { sdk.Serve(adapter) }
