"""Metrics, alarms and usage reports."""
