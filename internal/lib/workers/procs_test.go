package workers

import "testing"

func TestAdapterProcs(t *testing.T) {
	for cpus, want := range map[int]int{1: 1, 2: 2, 3: 2, 4: 2, 16: 8} {
		if got := AdapterProcs(cpus); got != want {
			t.Errorf("%d CPUs: got %d, want %d", cpus, got, want)
		}
	}
}
