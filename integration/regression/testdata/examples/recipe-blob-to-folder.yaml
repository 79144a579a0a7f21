not_run: It needs Azure Blob Storage.
