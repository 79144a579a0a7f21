package keptdump

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc"

	"github.com/fairlead-io/fairlead/internal/control/keptdump/keptdumppb"
	"github.com/fairlead-io/fairlead/runtime/kept"
)

const (
	// answerTimeout is how long another node may stay silent during an answer.
	answerTimeout = 20 * time.Second
	pieceSize     = 256 << 10
)

// Server serves a node's store to the node that writes a backup.
type Server struct {
	keptdumppb.UnimplementedKeptContentServer

	Store *kept.Store
}

// Hold implements keptdumppb.KeptContentServer.
func (s Server) Hold(stream keptdumppb.KeptContent_HoldServer) error {
	hold := s.Store.Hold()
	defer hold.Release()
	for problem := ""; ; {
		if err := stream.Send(&keptdumppb.Answer{Last: true, Error: problem}); err != nil {
			return err
		}
		request, err := stream.Recv() // the backup's deadline limits this
		if err != nil {
			return err
		}
		problem = ""
		if err := answer(hold, request, pieceWriter{stream}); err != nil {
			problem = strings.ToValidUTF8(err.Error(), "?")
		}
	}
}

func answer(hold *kept.Hold, request *keptdumppb.Request, w io.Writer) error {
	if request.Item == nil {
		return json.NewEncoder(w).Encode(hold.Items())
	}
	return hold.Export(int(request.GetItem()), w)
}

type pieceWriter struct {
	stream keptdumppb.KeptContent_HoldServer
}

func (w pieceWriter) Write(data []byte) (int, error) {
	for piece := range slices.Chunk(data, pieceSize) {
		if err := w.stream.Send(&keptdumppb.Answer{Data: slices.Clone(piece)}); err != nil {
			return 0, err
		}
	}
	return len(data), nil
}

// remoteHold is a hold on another node.
type remoteHold struct {
	stream keptdumppb.KeptContent_HoldClient
	cancel context.CancelFunc
}

func holdRemote(ctx context.Context, conn grpc.ClientConnInterface) (hold, error) {
	ctx, cancel := context.WithCancel(ctx)
	h := &remoteHold{cancel: cancel}
	err := h.timed(func() (err error) {
		h.stream, err = keptdumppb.NewKeptContentClient(conn).Hold(ctx)
		return err
	})
	if err == nil {
		err = h.receive(io.Discard)
	}
	if err != nil {
		h.Release()
		return nil, err
	}
	return h, nil
}

func (h *remoteHold) List() (items []kept.HeldItem, err error) {
	var list bytes.Buffer
	if err := h.call(&keptdumppb.Request{}, &list); err != nil {
		return nil, err
	}
	err = json.Unmarshal(list.Bytes(), &items)
	return items, err
}

func (h *remoteHold) Export(index int, w io.Writer) error {
	return h.call(&keptdumppb.Request{Item: new(uint32(index))}, w)
}

func (h *remoteHold) Release() { h.cancel() }

func (h *remoteHold) call(request *keptdumppb.Request, w io.Writer) error {
	_ = h.stream.Send(request) // Recv returns the cause of a failure
	return h.receive(w)
}

// receive copies one answer to w.
func (h *remoteHold) receive(w io.Writer) error {
	for piece := (&keptdumppb.Answer{}); !piece.GetLast(); {
		err := h.timed(func() (err error) {
			piece, err = h.stream.Recv()
			return err
		})
		if err != nil {
			return err
		}
		if piece.GetError() != "" {
			return errors.New(piece.GetError())
		}
		if _, err := w.Write(piece.GetData()); err != nil {
			return err
		}
	}
	return nil
}

// timed ends the stream if a step takes too long.
func (h *remoteHold) timed(step func() error) error {
	timer := time.AfterFunc(answerTimeout, h.cancel)
	err := step()
	if !timer.Stop() {
		return fmt.Errorf("it did not respond for %v", answerTimeout)
	}
	return err
}
