package processes

import (
	"context"

	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/handler"
)

// properties returns an endpoint's properties as its adapter gets them: programs are confined, and
// references are resolved.
func (l *Launcher) properties(ctx context.Context, binary handler.Binary, endpoint string, receive bool, written map[string]any) ([]byte, error) {
	confined, err := l.cfg.Commands.Confine(written, binary.Commands(receive))
	if err != nil {
		return nil, err
	}
	side := binary.Send
	if receive {
		side = binary.Receive
	}
	if side != nil {
		config.MaskLiterals(endpoint, side.Schema, written)
	}
	return l.cfg.Resolver.Resolve(ctx, confined)
}

// ResolveReferences resolves the references in properties with this node's secrets and files.
func (l *Launcher) ResolveReferences(ctx context.Context, properties map[string]any) ([]byte, error) {
	return l.cfg.Resolver.Resolve(ctx, properties)
}
