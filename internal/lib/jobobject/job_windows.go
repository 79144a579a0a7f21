package jobobject

import (
	"fmt"
	"sync"
	"unsafe"

	"golang.org/x/sys/windows"
)

// Job is a set of processes, including all their descendants. Windows terminates them when the job
// is closed, which also happens if the process that created it dies.
type Job struct{ handle windows.Handle }

// ContainSelf ensures that no descendant of this process outlives it. The job is never closed.
func ContainSelf() error { return containSelf() }

var containSelf = sync.OnceValue(func() error {
	_, err := create(windows.CurrentProcess())
	return err
})

var ntResumeProcess = windows.NewLazySystemDLL("ntdll.dll").NewProc("NtResumeProcess")

// Start puts a process into a new job and lets it run. The process must have been created with
// CREATE_SUSPENDED, so that it cannot start a child outside the job.
func Start(pid int) (*Job, error) {
	const access = windows.PROCESS_SET_QUOTA | windows.PROCESS_TERMINATE | windows.PROCESS_SUSPEND_RESUME
	process, err := windows.OpenProcess(access, false, uint32(pid))
	if err != nil {
		return nil, fmt.Errorf("open process %d: %w", pid, err)
	}
	defer windows.CloseHandle(process)
	job, err := create(process)
	if err != nil {
		return nil, err
	}
	// ResumeThread needs the main thread's handle, which package os does not keep.
	if status, _, _ := ntResumeProcess.Call(uintptr(process)); status != 0 {
		job.Close()
		return nil, fmt.Errorf("resume process %d: %w", pid, windows.NTStatus(status))
	}
	return job, nil
}

func create(process windows.Handle) (*Job, error) {
	handle, err := windows.CreateJobObject(nil, nil)
	if err != nil {
		return nil, fmt.Errorf("create job object: %w", err)
	}
	job := &Job{handle}
	var limits windows.JOBOBJECT_EXTENDED_LIMIT_INFORMATION
	limits.BasicLimitInformation.LimitFlags = windows.JOB_OBJECT_LIMIT_KILL_ON_JOB_CLOSE
	_, err = windows.SetInformationJobObject(handle, windows.JobObjectExtendedLimitInformation, uintptr(unsafe.Pointer(&limits)), uint32(unsafe.Sizeof(limits)))
	if err == nil {
		err = windows.AssignProcessToJobObject(handle, process)
	}
	if err != nil {
		job.Close()
		return nil, fmt.Errorf("set up job object: %w", err)
	}
	return job, nil
}

// Kill terminates the job's processes without waiting. It returns the ID of one that has not exited
// yet, or 0 if none is left.
func (j *Job) Kill() (pid int) {
	_ = windows.TerminateJobObject(j.handle, 1) // on failure, the processes are still listed
	var list struct {                           // JOBOBJECT_BASIC_PROCESS_ID_LIST
		assigned, listed uint32
		ids              [64]uintptr
	}
	// With more processes than ids, the call fails but still fills the list.
	_ = windows.QueryInformationJobObject(j.handle, windows.JobObjectBasicProcessIdList, uintptr(unsafe.Pointer(&list)), uint32(unsafe.Sizeof(list)), nil)
	if list.listed == 0 {
		return 0
	}
	return int(list.ids[0])
}

// Close terminates the job's processes and releases the job.
func (j *Job) Close() { _ = windows.CloseHandle(j.handle) }
