not_run: It needs an SMB server.
