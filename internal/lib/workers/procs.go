package workers

// AdapterProcs returns an adapter's default GOMAXPROCS: half the CPUs, but two if there are that many.
// With one, every blocking file system call stalls the whole adapter until Go's monitor thread notices.
func AdapterProcs(cpus int) int { return max(min(cpus, 2), cpus/2) }
