"""Upgrades, and the data of earlier releases."""
