// Package spooldir is the agreement between a node and its adapters about the spool directory: where
// it is, and how much of its disk the content in transit may use.
package spooldir

// Env is the variable that gives an adapter the spool directory.
const Env = "FAIRLEAD_SPOOL"

const maxReserve = 32 << 20

// Reserve returns the space that is kept for the ledger on a disk of the given size.
func Reserve(total uint64) int64 { return int64(min(total/16, maxReserve)) }

// Limit returns the maximum size of the content in transit. pool is the free space plus what that
// content uses now. Small messages keep flowing on a disk that other programs have almost filled.
func Limit(pool, reserve int64) int64 { return max(pool-reserve, pool/2) }
