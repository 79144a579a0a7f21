package protocol

import "time"

// DebugTimeout replaces the time limits of a process that a debugger may stop; see Configure.debug.
const DebugTimeout = 24 * time.Hour
