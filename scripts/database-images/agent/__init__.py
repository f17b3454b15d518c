"""The agent in a database guest. Its protocol is in Documentation/formats/database-agent.md."""
