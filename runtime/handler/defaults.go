package handler

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	"github.com/fairlead-io/fairlead/internal/contract/defaults"
	adapterpb "github.com/fairlead-io/fairlead/sdk/proto"
)

// Every call that passes properties to an adapter adds the defaults that it declares by version.

func (b Binary) completeProperties(receive bool, properties []byte) []byte {
	side := b.Send
	if receive {
		side = b.Receive
	}
	if side == nil {
		return properties
	}
	return defaults.Complete(side.Schema, properties)
}

func (b Binary) completeEndpoint(e *adapterpb.Endpoint) *adapterpb.Endpoint {
	if e == nil {
		return nil
	}
	e = proto.CloneOf(e)
	e.Properties = b.completeProperties(e.GetReceive(), e.GetProperties())
	return e
}

// stepsClient completes the settings of each step.
type stepsClient struct {
	adapterpb.StepsClient

	steps *Steps
}

func (c stepsClient) CheckStep(ctx context.Context, step *adapterpb.StepConfig, opts ...grpc.CallOption) (*adapterpb.CheckResponse, error) {
	return c.StepsClient.CheckStep(ctx, c.complete(step), opts...)
}

func (c stepsClient) OpenStep(ctx context.Context, step *adapterpb.StepConfig, opts ...grpc.CallOption) (*adapterpb.StepState, error) {
	return c.StepsClient.OpenStep(ctx, c.complete(step), opts...)
}

func (c stepsClient) complete(step *adapterpb.StepConfig) *adapterpb.StepConfig {
	for _, described := range c.steps.List() {
		if described.GetName() == step.GetStep() {
			step = proto.CloneOf(step)
			step.Properties = defaults.Complete(described.GetSchema(), step.GetProperties())
		}
	}
	return step
}
