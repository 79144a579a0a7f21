// Command launch starts an adapter as a node does, with the data directory's lock, and stops it.
// Under an adapter's file name it is that adapter.
package main

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/handler"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/bootclock"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

func main() {
	if strings.Contains(os.Args[0], handler.Prefix) {
		sdk.Serve(sdk.Adapter{
			Name: "idle", Version: "1.0.0", Summary: "Has no endpoints.",
			Send: sdk.Sends(func(context.Context, struct{}, sdk.Env) (sdk.Sink, error) { return nil, os.ErrInvalid }),
		})
		return
	}
	if err := run(context.Background()); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	fmt.Println("started and stopped")
}

func run(ctx context.Context) error {
	lock, err := datadir.Open(ctx, "data")
	if err != nil {
		return err
	}
	defer lock.Close()
	h, err := handler.Start(ctx, handler.Spec{
		Binary:  handler.Inspect(ctx, handler.Prefix+"idle.exe", nil),
		Inherit: []*os.File{lock.File()},
		Lease:   func() bootclock.Time { return bootclock.Now().Add(time.Minute) },
		Receive: func(*adapterpb.FromAdapter) {},
	})
	if err != nil {
		return err
	}
	return h.Stop(ctx)
}
