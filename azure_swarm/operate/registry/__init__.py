"""Lists the private registry's contents and decides which images `clean-registry` may delete."""
