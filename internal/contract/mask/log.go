package mask

import (
	"context"
	"fmt"
	"log/slog"
)

// Logger returns a logger that masks messages and attribute values before it passes them to log.
func Logger(log *slog.Logger) *slog.Logger {
	if log == nil {
		return nil
	}
	return slog.New(handler{log.Handler()})
}

type handler struct{ slog.Handler }

// Handle implements [slog.Handler].
func (h handler) Handle(ctx context.Context, r slog.Record) error {
	masked := slog.NewRecord(r.Time, r.Level, Text(r.Message), r.PC)
	r.Attrs(func(a slog.Attr) bool {
		masked.AddAttrs(attr(a))
		return true
	})
	return h.Handler.Handle(ctx, masked)
}

// WithAttrs implements [slog.Handler].
func (h handler) WithAttrs(all []slog.Attr) slog.Handler {
	return handler{h.Handler.WithAttrs(attrs(all))}
}

// WithGroup implements [slog.Handler].
func (h handler) WithGroup(name string) slog.Handler { return handler{h.Handler.WithGroup(name)} }

func attrs(all []slog.Attr) []slog.Attr {
	masked := make([]slog.Attr, len(all))
	for i, a := range all {
		masked[i] = attr(a)
	}
	return masked
}

// attr keeps the type of a value unless it contains a secret.
func attr(a slog.Attr) slog.Attr {
	var text string
	switch a.Value = a.Value.Resolve(); a.Value.Kind() {
	case slog.KindGroup:
		return slog.Attr{Key: a.Key, Value: slog.GroupValue(attrs(a.Value.Group())...)}
	case slog.KindString:
		text = a.Value.String()
	case slog.KindAny:
		if data, ok := a.Value.Any().([]byte); ok {
			text = string(data)
		} else {
			text = fmt.Sprintf("%+v", a.Value.Any())
		}
	default:
		return a
	}
	if masked := Text(text); masked != text {
		return slog.String(a.Key, masked)
	}
	return a
}
