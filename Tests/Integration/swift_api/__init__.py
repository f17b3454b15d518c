"""The Swift API and its clients."""
