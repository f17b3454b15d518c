"""The packages and the container image."""
