"""Users, IAM, TLS, keys, rate limits and the audit log."""
