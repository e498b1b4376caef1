"""What the private registry holds, and what of it may be deleted."""
