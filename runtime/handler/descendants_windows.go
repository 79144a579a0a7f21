package handler

import (
	"os"
	"sync"
	"time"

	"github.com/fairlead-io/fairlead/internal/lib/jobobject"
)

// jobPollInterval is how often a killed job is checked for remaining processes.
const jobPollInterval = 5 * time.Millisecond

// jobs holds the job object of each handler that may still have a process, by mark.
var jobs = struct {
	sync.Mutex
	byMark map[string]*jobobject.Job
}{byMark: map[string]*jobobject.Job{}}

// contain puts a suspended process into its own job object and lets it run.
func contain(p *os.Process, mark string) error {
	job, err := jobobject.Start(p.Pid)
	if err != nil {
		return err
	}
	jobs.Lock()
	defer jobs.Unlock()
	jobs.byMark[mark] = job
	return nil
}

// killDescendants terminates the handler's job. It returns a process that still exists after the
// timeout, or nil.
func killDescendants(mark string, _ int, within time.Duration) *survivor {
	for deadline := time.Now().Add(within); ; time.Sleep(jobPollInterval) {
		pid := killJob(mark)
		if pid == 0 {
			return nil
		}
		if time.Now().After(deadline) {
			return &survivor{pid: pid}
		}
	}
}

// killJob returns a process that is left in the job. If there is none, it releases the job.
func killJob(mark string) (pid int) {
	jobs.Lock()
	defer jobs.Unlock()
	job := jobs.byMark[mark]
	if job == nil {
		return 0
	}
	if pid = job.Kill(); pid == 0 {
		job.Close()
		delete(jobs.byMark, mark)
	}
	return pid
}

// stateOf returns "": Windows does not report the state.
func stateOf(int) string { return "" }
