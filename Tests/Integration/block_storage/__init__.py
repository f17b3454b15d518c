"""Block storage, its exports and its backups."""
