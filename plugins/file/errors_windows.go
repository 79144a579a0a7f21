package main

import "golang.org/x/sys/windows"

// inUseErrors mean that another program has the file open, locked or mapped.
var inUseErrors = []error{windows.ERROR_SHARING_VIOLATION, windows.ERROR_LOCK_VIOLATION, windows.ERROR_USER_MAPPED_FILE}

// unreachableErrors mean that a share is unreachable, or that its server does not accept the node's
// account at the moment.
var unreachableErrors = []error{
	windows.ERROR_BAD_NETPATH, windows.ERROR_BAD_NET_NAME, windows.ERROR_NETNAME_DELETED, windows.ERROR_UNEXP_NET_ERR,
	windows.ERROR_NETWORK_BUSY, windows.ERROR_DEV_NOT_EXIST, windows.ERROR_REM_NOT_LIST, windows.ERROR_REQ_NOT_ACCEP,
	windows.ERROR_SHARING_PAUSED, windows.ERROR_SEM_TIMEOUT, windows.ERROR_NETWORK_UNREACHABLE, windows.ERROR_HOST_UNREACHABLE,
	windows.ERROR_CONNECTION_ABORTED, windows.ERROR_NOT_READY, windows.ERROR_LOGON_FAILURE, windows.ERROR_NO_LOGON_SERVERS,
	windows.ERROR_ACCOUNT_LOCKED_OUT, windows.ERROR_PASSWORD_EXPIRED,
}

const errCrossDevice = windows.ERROR_NOT_SAME_DEVICE

func isTransient(err error, _ string) bool { return isInUse(err) }
