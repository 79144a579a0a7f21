package transform

import (
	"time"

	"github.com/fairlead-io/fairlead/plugins/steps/internal/jq"
	"github.com/fairlead-io/fairlead/sdk"
)

// The plugin sends a worker one setup and then jobs, as gob values on its standard input. Only one
// side writes at a time, so the pipes cannot deadlock.

const (
	workerArgument = "--transform-worker"
	chunkBytes     = 64 << 10
	// A worker's exit codes.
	exitMemory, exitTimeout = 10, 11
)

type setup struct {
	Program       string
	Options       jq.Options
	Tables        map[string][]byte
	UsesRequest   bool
	Skip          bool
	MaxMemory     int64
	RecordTimeout time.Duration
}

type job struct {
	Filename                string
	Context                 map[string]string
	Input, Output, Encoding string
	Size                    int64
	Request                 []byte
	Head                    []byte // the first chunk of the content
	// Batch has small jobs that run in place of this one.
	Batch []job

	isRetry bool
}

type reply struct {
	Output []byte
	// More asks for the next chunk of the content.
	More bool

	Done bool
	// Error can also come before Done. It then stands if the worker exits.
	Error   *recordError
	Summary summary
	// Retire means that the worker has grown, which would leave less memory for the next message.
	Retire bool
	// Batch has the replies to the leading jobs of a batch that have succeeded.
	Batch []reply
}

// summary describes a job that has succeeded.
type summary struct {
	sdk.RecordCounts

	// Items counts like RecordCounts, but takes the items of a document that is an array for its records.
	Items sdk.RecordCounts
	Note  string
}
