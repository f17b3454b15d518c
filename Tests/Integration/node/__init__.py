"""One node: its options, disks, crashes, backups and monitoring."""
