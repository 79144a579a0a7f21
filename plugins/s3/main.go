// Command fairlead-adapter-s3 receives objects from Amazon S3 or a compatible server, and sends
// objects to it. Package objects has the behavior; this adapter adds the requests and credentials.
package main

import (
	"context"

	"github.com/fairlead-io/fairlead/internal/contract/product"
	"github.com/fairlead-io/fairlead/plugins/internal/objects"
	"github.com/fairlead-io/fairlead/sdk"
	"github.com/fairlead-io/fairlead/sdk/files"
)

// version is a variable so that a build can override it with -X main.version.
var version = product.Version

var service = objects.Service{
	Name: "s3", ContentETags: true, CreatesBuckets: true,
	Permissions: objects.Permissions{
		Write:   "s3:PutObject",
		Stat:    "s3:GetObject with s3:ListBucket",
		Parts:   "s3:ListMultipartUploadParts",
		Uploads: "s3:ListBucketMultipartUploads",
		Abort:   "s3:AbortMultipartUpload",
	},
}

func adapter() sdk.Adapter {
	return sdk.Adapter{
		Name:    service.Name,
		Context: sdk.FileContext(service.Name),
		Version: version,
		Summary: "Receives and sends objects in Amazon S3 and compatible servers.",
		Receive: sdk.Polled(openSource, sdk.Exclusive(), sdk.SuspendedAt(files.SuspendedAt)),
		Send:    sdk.Sends(openSink, sdk.Probes(), sdk.OnePart()),
	}
}

func openSource(ctx context.Context, p receiveProperties, env sdk.Env) (sdk.PolledSource, error) {
	s, err := p.connect(ctx, storage{})
	if err != nil {
		return nil, err
	}
	return service.NewSource(ctx, p.Location, s, env)
}

func openSink(ctx context.Context, p sendProperties, env sdk.Env) (sdk.Sink, error) {
	s, err := p.connect(ctx, p.storage)
	if err != nil {
		return nil, err
	}
	return service.StartSink(ctx, p.Port, s, env), nil
}

func main() { sdk.Serve(adapter()) }
