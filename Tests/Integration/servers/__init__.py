"""The compute and placement services, with simulated guests."""
