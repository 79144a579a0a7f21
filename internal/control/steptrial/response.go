package steptrial

import (
	"context"
	"io"
	"maps"
	"path/filepath"

	"github.com/fairlead-io/fairlead/internal/contract/appname"
	"github.com/fairlead-io/fairlead/internal/contract/itemcontext"
	"github.com/fairlead-io/fairlead/internal/steps/pipeline"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Response is a port's answer to a message.
type Response struct {
	// Request is the message before the port's steps, and Sent is their result.
	Request, Sent *Output
	Content       io.Reader
	ContentType   string
	Context       map[string]string
	// IsReply means that a caller gets the result.
	IsReply bool
}

// Respond is like Run for a trial with Config.Responses.
func (t *Trial) Respond(ctx context.Context, r Response, each func(*Output) error) error {
	body, err := spool(filepath.Join(t.dir, "input"), r.Content)
	if err != nil {
		return err
	}
	body.ContentType = r.ContentType
	properties := t.responseProperties(r)
	t.request = r.Request.body
	t.router.location = appname.Local(properties["fairlead.location"])
	t.router.adapter = t.cfg.Deployment.ReceiveLocations[t.router.location].Adapter
	t.router.replies = r.IsReply
	return t.run(ctx, &adapterpb.Message{Id: properties["fairlead.id"], Context: properties, Parts: []*adapterpb.Part{body}}, Numbers{}, each)
}

func (t *Trial) responseProperties(r Response) map[string]string {
	d := t.cfg.Deployment
	port := appname.Qualify(d.Application, t.cfg.Port)
	properties := itemcontext.OfResponse(r.Sent.Context, r.Sent.ID(), port, r.Sent.Name)
	if p := d.SendPorts[t.cfg.Port]; len(p.ResponseSteps)+len(p.ResponseRoutes) > 0 {
		properties[itemcontext.Filename] = r.Request.Name
		properties[itemcontext.ResponseCall] = itemcontext.NextCall(r.Request.Context)
	}
	maps.Copy(properties, itemcontext.Inherited(r.Sent.Context, r.Context))
	maps.Copy(properties, r.Context)
	properties["fairlead.id"] = pipeline.ResponseID(r.Sent.ID(), t.cfg.Port) // expected files do not depend on the application's name
	for _, name := range []string{"fairlead.location", "fairlead.received_at"} {
		properties[name] = r.Sent.Context[name]
	}
	return properties
}
