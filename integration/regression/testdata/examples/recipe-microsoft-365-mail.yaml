not_run: It needs a token server, and mail servers with XOAUTH2.
