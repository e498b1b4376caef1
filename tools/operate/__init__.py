"""The commands that work on a deployed stack. Each is one file in `commands/`."""
