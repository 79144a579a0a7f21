package handler

import (
	"context"
	"log/slog"
	"path/filepath"
	"strings"
)

// Describe runs the file at path, whose checksum must be sum, and returns its description. Unlike
// [Scan], it takes the adapter's name from the description, so the file can have any name.
func Describe(ctx context.Context, path, sum string, log *slog.Logger) (Binary, error) {
	b := Binary{Name: strings.TrimPrefix(filepath.Base(path), Prefix), Path: path, SHA256: sum}
	if err := b.pin(); err != nil {
		return Binary{}, err
	}
	if err := b.fill(ctx, "", orDiscard(log)); err != nil {
		return Binary{}, err
	}
	return b, nil
}
