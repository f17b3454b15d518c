"""The scripts that build, check and test the project."""
