"""What the OpenStack services share, and the database service."""
