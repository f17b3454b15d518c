"""Clouds of several machines in namespaces."""
