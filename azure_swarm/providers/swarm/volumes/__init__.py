"""The data of services: the disk that follows them, its snapshots, and what a change would lose."""
