not_run: It needs an S3 server.
