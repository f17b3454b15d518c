"""Several nodes of the store: membership, policies, repair and faults."""
