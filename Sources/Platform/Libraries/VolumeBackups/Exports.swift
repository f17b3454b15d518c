// Backups are made of chunks, and fail with their error.
@_exported public import BackupChunks
