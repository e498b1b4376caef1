"""What `init` does: it writes a Pulumi project for a compose file.

project  leads, and writes the files of `templates`
choices  finds the compose file, the name and the region
pins     pins azure-swarm to the version that runs
shapes   chooses the hosts and the public ports
ignores  keeps private files out of git and images
trial    runs a project against mocks, also if secrets and variables are missing
review   says what a project costs, and what would lose requests or data
"""
