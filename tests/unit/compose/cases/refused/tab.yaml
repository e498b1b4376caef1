# Tabs cannot indent.
# refused: 4: not YAML: the line is indented with a tab; use spaces.
services:
	a: x
