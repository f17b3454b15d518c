"""The S3 API and its clients."""
