"""Starts nodes, servers and guests for the tests, and talks to them."""
