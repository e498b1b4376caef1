"""What each service runs: the planner's inputs, the images, and the release record."""
