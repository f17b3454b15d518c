"""Replication to other sites."""
