package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"

	"github.com/fairlead-io/fairlead/runtime/api"
	"github.com/fairlead-io/fairlead/runtime/config"
	"github.com/fairlead-io/fairlead/runtime/datadir"
	"github.com/fairlead-io/fairlead/runtime/ledger"
)

const (
	exitOK          = 0
	exitFailed      = 1
	exitInvalid     = 2
	exitUnreachable = 3
	exitNotFound    = 4
)

// exitMeanings documents the exit statuses, by value.
var exitMeanings = []string{
	exitOK:          "success",
	exitFailed:      "the operation failed",
	exitInvalid:     "invalid usage or input",
	exitUnreachable: "node unreachable or no quorum",
	exitNotFound:    "not found",
}

func exitSummary() string {
	parts := make([]string, len(exitMeanings))
	for code, meaning := range exitMeanings {
		parts[code] = fmt.Sprint(code, " ", meaning)
	}
	return strings.Join(parts, ", ")
}

// usageError is an invalid command line or input file.
type usageError struct{ err error }

func (e *usageError) Error() string { return e.err.Error() }
func (e *usageError) Unwrap() error { return e.err }

// findingsError reports the number of errors in files whose findings were already printed.
type findingsError struct{ errors int }

func (e *findingsError) Error() string { return plural(e.errors, "problem") + " found" }

// statusError sets the exit status when the problem has already been reported.
type statusError struct{ code int }

func (e *statusError) Error() string { return fmt.Sprintf("exit status %d", e.code) }

// exitCode maps an error to the documented exit status.
func exitCode(err error) int {
	var status *statusError
	var usage *usageError
	var counted *findingsError
	var findings config.Findings
	var p *api.Problem
	switch {
	case err == nil:
		return exitOK
	case errors.As(err, &status):
		return status.code
	case errors.As(err, &usage), errors.As(err, &counted), errors.As(err, &findings):
		return exitInvalid
	case errors.Is(err, ledger.ErrDamaged), errors.Is(err, ledger.ErrClusterReplaced),
		errors.Is(err, datadir.ErrUnusable), errors.Is(err, errAddressInUse): // restarting would not help
		return exitInvalid
	case errors.As(err, &p):
		return problemExit(p)
	case errors.Is(err, api.ErrUnreachable):
		return exitUnreachable
	default:
		return exitFailed
	}
}

func problemExit(p *api.Problem) int {
	switch p.Status {
	case http.StatusNotFound:
		return exitNotFound
	case http.StatusServiceUnavailable:
		return exitUnreachable
	case http.StatusBadRequest, http.StatusUnprocessableEntity,
		http.StatusRequestEntityTooLarge, http.StatusUnsupportedMediaType:
		return exitInvalid
	default:
		return exitFailed
	}
}

// report prints the error with its remedy and returns the exit status.
func report(w io.Writer, err error) int {
	if err == nil {
		return exitOK
	}
	var status *statusError
	if errors.As(err, &status) {
		return status.code
	}
	if older, ok := errors.AsType[*olderNodeError](err); ok {
		code := report(w, older.err)
		warnTo(w, "%s", older.advice())
		return code
	}
	// Each finding starts with its file position, which editors recognize.
	var p *api.Problem
	if errors.As(err, &p) && len(p.Findings) > 0 {
		for _, f := range p.Findings {
			warnTo(w, "%s", f)
		}
		warnTo(w, "fairlead: %s; nothing was changed", p.Detail)
		return problemExit(p)
	}
	var findings config.Findings
	if errors.As(err, &findings) {
		for _, f := range findings {
			warnTo(w, "%s", f)
		}
		err = &findingsError{findings.Errors()}
	}
	fmt.Fprintf(w, "fairlead: %s\n", sanitizeLines(message(err)))
	return exitCode(err)
}

func message(err error) string {
	text := err.Error()
	var usage *usageError
	var distrusted *tls.CertificateVerificationError
	switch {
	case errors.As(err, &usage), !errors.Is(err, api.ErrUnreachable):
		return text
	case errors.As(err, &distrusted):
		return text + "\nSet --ca or $" + authorityEnv + " to the cluster's CA certificate, which is tls/ca.pem in each node's data_dir."
	case errors.Is(err, context.DeadlineExceeded):
		return text + "\nCheck the load on the node's machine. Wait longer with --timeout, or try another node with --address."
	case errors.Is(err, fs.ErrPermission):
		return text + "\nRun this command as root or as a member of the socket's group."
	default:
		return text + "\nIs the node running? To select a node, use -c NODEFILE, --address or $" + addressEnv + "."
	}
}
