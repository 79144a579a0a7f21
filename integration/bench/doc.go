// Package bench measures the throughput, latency, memory use and takeover time of real nodes, often
// against a plain loop or a common tool. It contains benchmarks, and a check of their coverage. A benchmark that needs the
// fixtures of another suite belongs in that suite.
//
// `make bench-report` runs the main ones, and docs/performance.md describes their settings.
// `make bench-features` runs BenchmarkFeatures, whose tables are in the files features_*.
package bench
