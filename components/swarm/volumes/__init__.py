"""The volumes of services: their names, their place on the data disk, and their contents."""
