package protocol

// MaxCheckpoint is the size limit of Checkpoint.data, in bytes.
const MaxCheckpoint = 512 << 10
